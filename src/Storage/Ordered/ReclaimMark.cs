namespace Trefoil.Storage.Ordered;

/// <summary>An empty file in a store's directory, which carries the need for a compaction over a restart.</summary>
internal sealed class ReclaimMark(string directory)
{
    private readonly string _path = Path.Combine(directory, "reclaim");

    public bool IsSet => File.Exists(_path);

    public void Set(bool isSet)
    {
        try
        {
            if (isSet)
            {
                File.WriteAllBytes(_path, []);
            }
            else
            {
                File.Delete(_path);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The mark only frees space sooner, and a full disk asks for a compaction by itself.
        }
    }
}
