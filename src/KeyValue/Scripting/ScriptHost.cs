using Trefoil.KeyValue.Server;

namespace Trefoil.KeyValue.Scripting;

/// <summary>What a server has for scripts. No interpreter exists before the first script.</summary>
internal sealed class ScriptHost(KeyValueServer server) : IDisposable
{
    /// <summary>Shared by scripts and functions, of which one runs at a time, under <see cref="Store.SlotLocks"/>.</summary>
    public ScriptRun Run => field ??= new ScriptRun(server);

    public ScriptCache Cache { get; } = new();

    public ScriptLog Log { get; } = new(server.Time);

    /// <summary>Bytes that one interpreter, one reply and the cached sources may each take.</summary>
    public long MemoryLimit => server.Settings.MemoryRoom is > 0 and var room
        ? Math.Min(server.Settings.LuaMemoryLimit, room / 8)
        : server.Settings.LuaMemoryLimit;

    /// <summary>DEBUG SET-DISABLE-DENY-SCRIPTS: scripts may call DEBUG, as Redis' test suites do.</summary>
    public bool AllowsDebug { get; set; }

    public void Dispose() => Cache.Flush();
}
