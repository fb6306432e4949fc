namespace Trefoil.Storage.Files;

/// <summary>The files that a process has used and not removed, to notice if another deletes one. Thread-safe.</summary>
/// <param name="exists">Looks at the disk. It is called under a lock, so that no removal begins meanwhile.</param>
internal sealed class ExpectedFiles(Func<string, bool> exists)
{
    private readonly Lock _gate = new();
    private readonly HashSet<string> _paths = [];
    private readonly List<string> _removing = [];

    public List<string> All()
    {
        lock (_gate)
        {
            return [.. _paths];
        }
    }

    public void Add(string path)
    {
        lock (_gate)
        {
            if (!_paths.Contains(path) && exists(path))
            {
                _paths.Add(path);
            }
        }
    }

    /// <summary>Runs what deletes or renames a file.</summary>
    public void Remove(string path, Action removal)
    {
        lock (_gate)
        {
            _removing.Add(path);
        }

        try
        {
            removal();
        }
        finally
        {
            lock (_gate)
            {
                _paths.Remove(path);
                _removing.Remove(path);
            }
        }
    }

    /// <summary>Returns each missing file once.</summary>
    public List<string> TakeMissing() => All().FindAll(path => !exists(path) && TakeIfMissing(path));

    private bool TakeIfMissing(string path)
    {
        lock (_gate)
        {
            return !_removing.Contains(path) && !exists(path) && _paths.Remove(path);
        }
    }
}
