using Trefoil.KeyValue.Cluster;

namespace Trefoil.KeyValue.Scripting;

/// <summary>A server's scripting state. No interpreter exists before the first script.</summary>
internal sealed class ScriptHost(ShardMember member, Func<ScriptHost, ScriptRun> newRun) : IDisposable
{
    /// <summary>Shared by scripts and functions, which run one at a time under the slot locks.</summary>
    public ScriptRun Run => field ??= newRun(this);

    public ScriptCache Cache { get; } = new();

    public SharedScripts Shared { get; } = new(member);

    public ScriptLog Log { get; } = new(member.Time);

    /// <summary>Bytes that one interpreter, one reply and the cached sources may each take.</summary>
    public long MemoryLimit => member.Settings.MemoryRoom is > 0 and var room
        ? Math.Min(member.Settings.LuaMemoryLimit, room / 8)
        : member.Settings.LuaMemoryLimit;

    /// <summary>DEBUG SET-DISABLE-DENY-SCRIPTS: scripts may call DEBUG, as Redis' test suites do.</summary>
    public bool AllowsDebug { get; set; }

    public void Dispose() => Cache.Flush();
}
