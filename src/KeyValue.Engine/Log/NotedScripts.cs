using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;

namespace Trefoil.KeyValue.Engine.Log;

/// <summary>The source of a script, and whether SCRIPT LOAD has made it permanent.</summary>
internal sealed record NotedScript(byte[] Sha, byte[] Source, bool IsLoaded);

/// <summary>The scripts in the log's notes, by their SHA-1, for when this node is the primary. Thread-safe.</summary>
/// <remarks>Beyond its limits it drops the oldest, and those of EVAL first. It is not stored.</remarks>
internal sealed class NotedScripts
{
    /// <summary>As many as the script cache keeps of those that only EVAL has added.</summary>
    private const int MaxUnloaded = 500;

    private const long MaxBytes = 32 << 20;

    private readonly Lock _lock = new();
    private readonly Dictionary<byte[], LinkedListNode<NotedScript>> _bySha = new(ByteComparer.Instance);
    private readonly LinkedList<NotedScript> _loaded = [];
    private readonly LinkedList<NotedScript> _unloaded = [];
    private long _bytes;

    public NotedScript[] All
    {
        get
        {
            lock (_lock)
            {
                return [.. _loaded, .. _unloaded];
            }
        }
    }

    public static bool Fits(ReadOnlySpan<byte> source) => source.Length <= MaxBytes / 8;

    /// <summary>The SHA-1 is in lower-case hexadecimal digits.</summary>
    public NotedScript? Find(ReadOnlySpan<byte> sha)
    {
        lock (_lock)
        {
            return _bySha.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(sha, out var node) ? node.Value : null;
        }
    }

    public void Add(NoteKind kind, ReadOnlySpan<byte> source)
    {
        var script = new NotedScript(ShaOf(source), source.ToArray(), kind == NoteKind.LoadedScript);
        lock (_lock)
        {
            if (_bySha.TryGetValue(script.Sha, out var known))
            {
                Remove(known);
            }

            _bySha[script.Sha] = (script.IsLoaded ? _loaded : _unloaded).AddLast(script);
            _bytes += source.Length;
            while (_unloaded.Count > MaxUnloaded || _bytes > MaxBytes)
            {
                Remove(_unloaded.First ?? _loaded.First!);
            }
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            _bySha.Clear();
            _loaded.Clear();
            _unloaded.Clear();
            _bytes = 0;
        }
    }

    [SuppressMessage("Security", "CA5350", Justification = "The protocol names scripts by their SHA-1.")]
    public static byte[] ShaOf(ReadOnlySpan<byte> source)
    {
        var sha = new byte[2 * SHA1.HashSizeInBytes];
        Convert.TryToHexStringLower(SHA1.HashData(source), sha, out _);
        return sha;
    }

    private void Remove(LinkedListNode<NotedScript> node)
    {
        node.List!.Remove(node);
        _bySha.Remove(node.Value.Sha);
        _bytes -= node.Value.Source.Length;
    }
}
