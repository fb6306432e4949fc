using System.Collections.Concurrent;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.SlotMigration;
using Trefoil.Primitives;

namespace Trefoil.Node.Backup;

/// <summary>Copies large tables to files, which a backup reads page by page while they are written.</summary>
/// <remarks>This keeps each call short, and a slow backup does not pin old values in memory.</remarks>
internal sealed class HeldCopies(KeyFiles files, TimeProvider time) : IDisposable
{
    private const int PageBytes = 2 << 20;

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(20);

    /// <summary>Writers by file. A finished one is removed; a failed one stays until the next one starts.</summary>
    private readonly ConcurrentDictionary<ulong, Task> _writers = [];

    /// <summary>Takes ownership of the reader, and returns the file's id.</summary>
    public ulong Start(SlotReader reader, int slot)
    {
        foreach (var (failed, _) in _writers.Where(writer => writer.Value.IsFaulted))
        {
            files.Drop(failed);
            _writers.TryRemove(failed, out _);
        }

        ulong id;
        try
        {
            id = files.Create();
        }
        catch
        {
            reader.Dispose();
            throw;
        }

        var writer = new Task(() => Write(id, reader, slot), TaskCreationOptions.LongRunning);
        _writers[id] = writer;
        writer.Start(TaskScheduler.Default);
        return id;
    }

    public async Task<ReadOnlyMemory<byte>> ReadAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var (id, offset) = Parse(request.Span);
        while (_writers.TryGetValue(id, out var writer) && (writer.IsCompleted || files.LengthOf(id) - offset < PageBytes))
        {
            if (await Task.WhenAny(writer, Task.Delay(Look, time, cancellation)) == writer)
            {
                await writer;
            }

            cancellation.ThrowIfCancellationRequested();
        }

        var left = files.LengthOf(id) - offset;
        KeyCalls.Require(left >= 0);
        var answer = new byte[1 + Math.Min(left, PageBytes)];
        answer[0] = KeyCallNames.Version;
        files.Read(id, offset, answer.AsMemory(1));
        if (left == 0)
        {
            files.Drop(id);
        }

        return answer;
    }

    /// <summary>Waits for the writers, which end at their next write once the files are disposed.</summary>
    public void Dispose() => Task.WaitAny(Task.WhenAll(_writers.Values));

    private static (ulong Id, long Offset) Parse(ReadOnlySpan<byte> request)
    {
        var reader = KeyCalls.Open(request);
        var (id, offset) = (reader.Varint(), (long)reader.Varint());
        KeyCalls.Require(reader.Ended && offset >= 0);
        return (id, offset);
    }

    private void Write(ulong id, SlotReader reader, int slot)
    {
        using (reader)
        {
            using var plain = new SlotCopy { IsPlain = true };
            var frames = new ByteWriter();
            var sink = new RecordSink(plain, slot, frames) { KeepsStringsWhole = true };
            for (var (more, offset) = (true, 0L); more; frames.Clear())
            {
                more = sink.Write(reader);
                files.Write(id, offset, frames.WrittenMemory);
                offset += frames.Length;
            }
        }

        _writers.TryRemove(id, out _);
    }
}
