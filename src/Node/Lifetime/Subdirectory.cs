using Trefoil.Storage.Files;

namespace Trefoil.Node.Lifetime;

/// <summary>A directory of a disk, as a disk. <paramref name="prefix"/> ends with a slash.</summary>
internal sealed class Subdirectory(IDisk disk, string prefix) : IDisk
{
    public IDiskFile Open(string path, bool create) => disk.Open(Full(path), create);

    public bool Exists(string path) => disk.Exists(Full(path));

    public IReadOnlyList<string> List(string directory) => disk.List(Full(directory));

    public void Delete(string path) => disk.Delete(Full(path));

    public void Rename(string from, string to) => disk.Rename(Full(from), Full(to));

    public void CreateDirectory(string path) => disk.CreateDirectory(Full(path));

    public void SyncDirectory(string directory) => disk.SyncDirectory(Full(directory));

    private string Full(string path) => (prefix + path).TrimEnd('/');
}
