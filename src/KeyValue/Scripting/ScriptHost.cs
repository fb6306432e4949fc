using Trefoil.KeyValue.Cluster;

namespace Trefoil.KeyValue.Scripting;

/// <summary>What a server has for scripts. No interpreter exists before the first script.</summary>
internal sealed class ScriptHost(ShardMember member, Func<ScriptHost, ScriptRun> newRun) : IDisposable
{
    /// <summary>Shared by scripts and functions, of which one runs at a time, under <see cref="Store.SlotLocks"/>.</summary>
    public ScriptRun Run => field ??= newRun(this);

    public ScriptCache Cache { get; } = new();

    public ScriptLog Log { get; } = new(member.Time);

    /// <summary>Bytes that one interpreter, one reply and the cached sources may each take.</summary>
    public long MemoryLimit => member.Settings.MemoryRoom is > 0 and var room
        ? Math.Min(member.Settings.LuaMemoryLimit, room / 8)
        : member.Settings.LuaMemoryLimit;

    /// <summary>DEBUG SET-DISABLE-DENY-SCRIPTS: scripts may call DEBUG, as Redis' test suites do.</summary>
    public bool AllowsDebug { get; set; }

    public void Dispose() => Cache.Flush();
}
