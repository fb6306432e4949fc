using Trefoil.Storage.Files;

namespace Trefoil.Node.Upkeep;

/// <summary>Reads a data directory slowly. It holds no file open, so the space of a deleted one is freed at once.</summary>
/// <param name="root">The data directory.</param>
/// <param name="pace">Called with the size of each read; it waits.</param>
internal sealed class PacedDisk(string root, Action<long> pace) : IDisk
{
    private readonly FileDisk _names = new(root);

    public IDiskFile Open(string path, bool create) => new PacedFile(Path.Combine(root, path), pace);

    public bool Exists(string path) => _names.Exists(path);

    public IReadOnlyList<string> List(string directory) => _names.List(directory);

    public void Delete(string path) => throw new NotSupportedException();

    public void Rename(string from, string to) => throw new NotSupportedException();

    public void CreateDirectory(string path) => throw new NotSupportedException();

    public void SyncDirectory(string directory) => throw new NotSupportedException();

    private sealed class PacedFile(string path, Action<long> pace) : IDiskFile
    {
        public long Length { get; } = new FileInfo(path).Length;

        /// <exception cref="EndOfStreamException">The file has become shorter.</exception>
        public int Read(long offset, Span<byte> destination)
        {
            var count = (int)Math.Clamp(Length - offset, 0, destination.Length);
            pace(count);
            using var file = new FileStream(
                path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
            file.Position = offset;
            file.ReadExactly(destination[..count]);
            return count;
        }

        public void Write(long offset, ReadOnlySpan<byte> source) => throw new NotSupportedException();

        public void Truncate(long length) => throw new NotSupportedException();

        public void Sync() => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
