using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Simulator.Nodes;

/// <summary>The size of a machine's disk, which all its stores share. A write beyond it fails, as with ENOSPC.</summary>
/// <remarks>An operator doubles a full disk: at once while there are no faults, and otherwise after a while.</remarks>
internal sealed class DiskSpace(SimulatedNode node, Simulation world)
{
    private readonly Prng _random = new(world.Options.Seed + (ulong)node.Index + (1UL << 46));
    private readonly List<LimitedDisk> _disks = [];
    private long _size = world.Plan.DiskBytes;
    private long _usedAtMost; // deletions and crashes are counted only when it reaches the size
    private bool _isGrowing;

    /// <summary>A store's view of its part of the disk.</summary>
    public IDisk Limit(IDisk disk)
    {
        if (_size == 0)
        {
            return disk;
        }

        if (_disks.Find(known => known.Inner == disk) is not { } limited)
        {
            _disks.Add(limited = new LimitedDisk(this, disk));
        }

        return limited;
    }

    /// <summary>Returns how many of these bytes fit.</summary>
    private long Take(long wanted)
    {
        if (_usedAtMost + wanted > _size)
        {
            _usedAtMost = _disks.Sum(disk => disk.Measure());
        }

        while (_usedAtMost + wanted > _size && world.Faults.Current.DiskBytes == 0)
        {
            _size *= 2;
        }

        var taken = Math.Clamp(_size - _usedAtMost, 0, wanted);
        _usedAtMost += taken;
        if (taken < wanted)
        {
            GrowLater();
        }

        return taken;
    }

    private void GrowLater()
    {
        if (_isGrowing)
        {
            return;
        }

        _isGrowing = true;
        world.Counts.Add(SimulationCounts.Fault.OutOfSpace);
        world.Note("full", node.Index, -1, (ulong)_size, $"all {_size} bytes are used");
        world.Queue.At(world.Now + _random.Between(TimeSpan.Zero, world.Plan.MaxFull), () =>
        {
            _size *= 2;
            _isGrowing = false;
        });
    }

    private sealed class LimitedDisk(DiskSpace space, IDisk inner) : IDisk
    {
        private readonly SortedSet<string> _paths = new(StringComparer.Ordinal); // a crash can bring any of them back

        public IDisk Inner => inner;

        public long Measure() => _paths.Where(inner.Exists).Sum(path =>
        {
            using var file = inner.Open(path, create: false);
            return file.Length;
        });

        public IDiskFile Open(string path, bool create)
        {
            _paths.Add(path);
            return new LimitedFile(space, path, inner.Open(path, create));
        }

        public void Rename(string from, string to)
        {
            _paths.Add(to);
            inner.Rename(from, to);
        }

        public bool Exists(string path) => inner.Exists(path);

        public IReadOnlyList<string> List(string directory) => inner.List(directory);

        public void Delete(string path) => inner.Delete(path);

        public void CreateDirectory(string path) => inner.CreateDirectory(path);

        public void SyncDirectory(string directory) => inner.SyncDirectory(directory);
    }

    private sealed class LimitedFile(DiskSpace space, string path, IDiskFile inner) : IDiskFile
    {
        public long Length => inner.Length;

        public void Write(long offset, ReadOnlySpan<byte> source)
        {
            var growth = Math.Max(0, offset + source.Length - inner.Length);
            var lacking = growth - space.Take(growth);
            inner.Write(offset, source[..(int)Math.Max(0, source.Length - lacking)]);
            if (lacking > 0)
            {
                throw new IOException($"No space left on device: '{path}'.");
            }
        }

        public int Read(long offset, Span<byte> destination) => inner.Read(offset, destination);

        public void Truncate(long length) => inner.Truncate(length);

        public void Sync() => inner.Sync();

        public void Dispose() => inner.Dispose();
    }
}
