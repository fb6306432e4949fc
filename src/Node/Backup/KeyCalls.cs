using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Context;
using Trefoil.Primitives;

namespace Trefoil.Node.Backup;

/// <summary>Registers the calls of <see cref="KeyCallNames"/>. Create it before any write to the WAL.</summary>
internal sealed class KeyCalls : IDisposable
{
    private readonly KeyFiles _files;
    private readonly HeldCopies _held;
    private readonly KeyFeed _feed;
    private readonly BackupCalls _calls;
    private readonly List<string> _names = [];

    public KeyCalls(KeyValueServer server, BackupCalls calls, string directory, NodeId hosted = default)
    {
        _calls = calls;
        _files = new KeyFiles(directory, server.Time);
        _held = new HeldCopies(_files, server.Time);
        _feed = new KeyFeed(server);
        var (export, restore) = (new KeyExport(server, _files, _held), new KeyRestore(server, _files));
        calls.Reads[Name(KeyCallNames.Count)] = (request, _) => Task.FromResult(export.Count(request.Span));
        calls.Reads[Name(KeyCallNames.Export)] = export.CopyAsync;
        calls.Reads[Name(KeyCallNames.Held)] = export.ReadHeldAsync;
        calls.Reads[Name(KeyCallNames.Changes)] = _feed.ReadAsync;
        calls.Reads[Name(KeyCallNames.Earlier)] = (request, _) => Task.FromResult(_feed.ReadEarlier(request.Span));
        var following = new KeyFollowing(server, restore);
        calls.Reads[Name(KeyCallNames.End)] = following.EndAsync;
        calls.Follows[Name(KeyCallNames.Apply)] = following.ApplyAsync;
        calls.Follows[Name(KeyCallNames.Checkpoint)] = following.CheckpointAsync;
        calls.Writes[Name(KeyCallNames.Import)] = restore.ImportAsync;
        calls.Writes[Name(KeyCallNames.Merge)] = new KeyMerge(server, restore).MergeAsync;
        calls.Writes[Name(KeyCallNames.Stage)] = (request, _) => Task.FromResult(restore.Stage(request));

        string Name(string call)
        {
            _names.Add(KeyCallNames.At(call, hosted));
            return _names[^1];
        }
    }

    /// <summary>A reader of a request, past its version.</summary>
    public static ByteReader Open(ReadOnlySpan<byte> request)
    {
        var reader = new ByteReader(request);
        Require(reader.Byte() == KeyCallNames.Version);
        return reader;
    }

    public static void Require(bool isWellFormed)
    {
        if (!isWellFormed)
        {
            throw BackupRefusal.Malformed("the request is malformed, or from another version of trefoil");
        }
    }

    public static ByteWriter Answer(int capacity = 256)
    {
        var answer = new ByteWriter(capacity);
        answer.Byte(KeyCallNames.Version);
        return answer;
    }

    public void Dispose()
    {
        foreach (var name in _names)
        {
            _calls.Reads.TryRemove(name, out _);
            _calls.Writes.TryRemove(name, out _);
            _calls.Follows.TryRemove(name, out _);
        }

        _feed.Dispose();
        _files.Dispose();
        _held.Dispose();
    }
}
