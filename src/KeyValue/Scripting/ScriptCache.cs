using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;

namespace Trefoil.KeyValue.Scripting;

/// <summary>A compiled script. <paramref name="Function"/> is its reference in the cache's interpreter.</summary>
internal sealed record CachedScript(byte[] Sha, byte[] Source, ScriptFlags Flags, int Function)
{
    /// <summary>Its node in the LRU list; null if SCRIPT LOAD has made it permanent.</summary>
    public LinkedListNode<CachedScript>? Use { get; set; }
}

/// <summary>This node's scripts and their interpreter. Scripts added only by EVAL are evicted in LRU order.</summary>
internal sealed class ScriptCache
{
    public const int ShaLength = 40;

    private const int MaxEvictable = 500;

    private readonly Dictionary<byte[], CachedScript>.AlternateLookup<ReadOnlySpan<byte>> _bySha = NewIndex();

    /// <summary>Lets EVAL skip the SHA-1 of a known script.</summary>
    private readonly Dictionary<byte[], CachedScript>.AlternateLookup<ReadOnlySpan<byte>> _bySource = NewIndex();

    private readonly LinkedList<CachedScript> _evictable = [];

    /// <summary>Null until a script is compiled.</summary>
    public ScriptEngine? Engine { get; private set; }

    public int Count => _bySha.Dictionary.Count;

    public long SourceBytes { get; private set; }

    public long Evicted { get; set; }

    [SuppressMessage("Security", "CA5350", Justification = "The protocol names scripts by their SHA-1.")]
    public static void WriteSha(ReadOnlySpan<byte> source, Span<byte> into)
    {
        Span<byte> hash = stackalloc byte[SHA1.HashSizeInBytes];
        SHA1.HashData(source, hash);
        Convert.TryToHexStringLower(hash, into, out _);
    }

    /// <summary>Also compiles a script that an earlier primary had. Null, with nothing written, if it is unknown.</summary>
    public CachedScript? Find(CommandContext context, ScriptHost host, ReadOnlySpan<byte> sha)
    {
        Span<byte> lower = stackalloc byte[ShaLength];
        if (sha.Length != ShaLength || System.Text.Ascii.ToLower(sha, lower, out _) != default)
        {
            return null;
        }

        if (!_bySha.TryGetValue(lower, out var script) && host.Shared.Find(lower) is { } noted)
        {
            var mark = context.Reply.Length;
            script = Add(context, host, noted.Source, noted.IsLoaded);
            context.Reply.Truncate(mark);
        }

        return script;
    }

    /// <summary>The script with this source, compiled if it is new; null with the error written.</summary>
    public CachedScript? Add(CommandContext context, ScriptHost host, ReadOnlySpan<byte> source, bool isPermanent)
    {
        if (!_bySource.TryGetValue(source, out var script)
            && (Engine ??= ScriptEngine.TryCreate(context, host, isForFunctions: false)) is { } engine
            && (script = Compile(context, engine, source, host.MemoryLimit)) is not null)
        {
            _bySha.Dictionary[script.Sha] = _bySource.Dictionary[script.Source] = script;
            SourceBytes += script.Source.Length;
            script.Use = _evictable.AddLast(script);
        }

        if (isPermanent && script?.Use is { } use)
        {
            _evictable.Remove(use);
            script.Use = null;
        }

        while (_evictable.Count > MaxEvictable)
        {
            EvictOne();
        }

        return script;
    }

    public void Touch(CachedScript script)
    {
        if (script.Use is { Next: not null } use)
        {
            _evictable.Remove(use);
            _evictable.AddLast(use);
        }
    }

    public void Flush()
    {
        Engine?.Dispose();
        (Engine, SourceBytes) = (null, 0);
        _bySha.Dictionary.Clear();
        _bySource.Dictionary.Clear();
        _evictable.Clear();
    }

    private static Dictionary<byte[], CachedScript>.AlternateLookup<ReadOnlySpan<byte>> NewIndex() =>
        new Dictionary<byte[], CachedScript>(ByteComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();

    /// <summary>Entering this method binds the native library, so the engine must already exist.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private CachedScript? Compile(CommandContext context, ScriptEngine engine, ReadOnlySpan<byte> source, long limit)
    {
        if ((Shebang.Read(source, out var flags, out var start) ?? MakeRoom(limit / 8, source.Length)) is { } problem)
        {
            context.Reply.Error(problem);
            return null;
        }

        var state = engine.State;
        CachedScript? script = null;
        state.MemoryLimit = limit;
        if (state.TryCompile(source[start..], "@user_script"))
        {
            script = new CachedScript(new byte[ShaLength], source.ToArray(), flags, state.Stack.Keep());
            WriteSha(source, script.Sha);
        }
        else
        {
            context.Reply.Error([.. "ERR Error compiling script (new function): "u8, .. state.Stack.ToBytes(-1)]);
        }

        engine.Clear();
        return script;
    }

    /// <summary>Sources may use an eighth of the limit, leaving room for compiled code and execution.</summary>
    private string? MakeRoom(long limit, int bytes)
    {
        while (bytes <= limit && SourceBytes + bytes > limit && _evictable.Count > 0)
        {
            EvictOne();
        }

        return SourceBytes + bytes <= limit ? null
            : $"OOM Cached scripts may take {limit} bytes, an eighth of lua-memory-limit. Use SCRIPT FLUSH, or raise the limit";
    }

    private void EvictOne()
    {
        var script = _evictable.First!.Value;
        _evictable.RemoveFirst();
        _bySha.Dictionary.Remove(script.Sha);
        _bySource.Dictionary.Remove(script.Source);
        Engine!.State.Stack.Release(script.Function);
        SourceBytes -= script.Source.Length;
        Evicted++;
    }
}
