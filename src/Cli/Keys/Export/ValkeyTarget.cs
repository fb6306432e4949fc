using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys.Export;

/// <summary>The Valkey that follows. Commands are collected, and each batch runs as one transaction.</summary>
/// <remarks>Nothing is sent twice: a lost connection or an error ends the export. In import mode Valkey removes no key
/// by itself, and shows this connection the expired ones. So a write that arrives late still finds its key.</remarks>
internal sealed class ValkeyTarget(HostPort node, ClusterClientOptions login, TimeProvider time) : IDisposable
{
    private const int BatchBytes = 2 << 20;

    private static readonly RespCommand Statistics = new("INFO", "stats");

    private readonly SourceCalls _calls = new(node, login, time);
    private readonly List<RespCommand> _batch = [];
    private long _batchBytes;
    private long _evictedBefore;
    private int _database;

    public HostPort Node => node;

    /// <summary>Its import mode was turned on.</summary>
    public bool IsImporting { get; private set; }

    /// <summary>Makes sure that it is an empty Valkey which takes writes.</summary>
    public void Check()
    {
        var info = Call(new("INFO"));
        var isTrefoil = info.Field("trefoil_version").Length > 0;
        var isRecent = Version.TryParse(info.Field("valkey_version"), out var version) && version.Major >= 9;
        var problem = isTrefoil || !isRecent ? "is not a Valkey of version 9 or later. Name one that is"
            : info.Field("cluster_enabled") == "1" ? "is in a cluster. Name a Valkey with cluster-enabled no"
            : info.Field("role") != "master" ? "is a replica. Name its primary"
            : !IsEmpty(info) ? "is not empty. Run FLUSHALL and FUNCTION FLUSH there, or name another"
            : null;
        if (problem is not null)
        {
            throw new ImportStopped($"the target {node} {problem}.");
        }
    }

    public void BeginImport()
    {
        Call(new("CONFIG", "SET", "import-mode", "yes"));
        IsImporting = true;
        _evictedBefore = EvictedIn(Call(Statistics));
        Call(new("CLIENT", "IMPORT-SOURCE", "ON"));
    }

    /// <summary>Lets it expire keys again. False if it does not answer.</summary>
    public async Task<bool> TryEndImportAsync()
    {
        // The other connection may be lost, or in the middle of a batch.
        using var calls = new SourceCalls(node, login, time);
        var reply = await calls.TryCallAsync(new("CONFIG", "SET", "import-mode", "no"), CancellationToken.None);
        return reply is { IsError: false };
    }

    /// <summary>After the import mode: the last batch can exceed maxmemory, and the next command then evicts.</summary>
    public void CheckEvictions()
    {
        if (EvictedIn(Call(Statistics)) - _evictedBefore is > 0 and var evicted)
        {
            throw new ImportStopped(EvictionCount.Explain(evicted));
        }
    }

    /// <summary>Chooses the database of the following commands.</summary>
    public void Select(int database)
    {
        if (database != _database)
        {
            _database = database;
            Add("SELECT", database);
        }
    }

    public void Add(string name, params ReadOnlySpan<Word> words) => Add(Word.Command(name, words));

    public void Add(RespCommand command)
    {
        _batch.Add(command);
        _batchBytes += command.Arguments.Sum(argument => argument.Length);
    }

    /// <summary>Runs the collected commands, and then this one.</summary>
    public RespReply Ask(string name, params ReadOnlySpan<Word> words)
    {
        Flush();
        return Call(Word.Command(name, words));
    }

    public void FlushIfFull()
    {
        if (_batchBytes >= BatchBytes)
        {
            Flush();
        }
    }

    /// <summary>Runs the collected commands. Without any, it still finds out whether the target is there.</summary>
    public void Flush()
    {
        RespCommand exec = new("EXEC");
        List<RespCommand> queued = [new("MULTI"), .. _batch];
        Send([.. queued, exec]);
        queued.ForEach(command => Require(command, Receive()));
        foreach (var (command, reply) in _batch.Zip(Require(exec, Receive()).Items!))
        {
            Require(command, reply);
        }

        _batch.Clear();
        _batchBytes = 0;
    }

    public void Dispose() => _calls.Dispose();

    private static long EvictedIn(RespReply info) => InfoFields.Read(info.Text).Number(EvictionCount.Field);

    private bool IsEmpty(RespReply info) =>
        !info.Text!.Contains(":keys=", StringComparison.Ordinal) && Call(new("FUNCTION", "LIST")).Items is [];

    private RespReply Call(RespCommand command)
    {
        Send([command]);
        return Require(command, Receive());
    }

    private void Send(List<RespCommand> commands)
    {
        if (!_calls.SendAsync(commands, CancellationToken.None).GetAwaiter().GetResult())
        {
            throw Lost();
        }
    }

    private RespReply Receive() => _calls.ReceiveAsync(CancellationToken.None).GetAwaiter().GetResult() ?? throw Lost();

    private RespReply Require(RespCommand command, RespReply reply)
    {
        if (!reply.IsError)
        {
            return reply;
        }

        var words = command.Arguments;
        var isScript = words[0].Span.SequenceEqual("EVAL"u8);
        var named = isScript ? [words[0], words[3]] : words.Take(2);
        var what = string.Join(' ', named.Select(word => RefusedKeys.Quote(word.Span)));
        throw new ImportStopped(LoginFailure(reply.Text!)
            ?? CliFailure.Failed($"the target {node} refused {what}: {Screen.Safe(reply.Text!).TrimEnd('.')}."));
    }

    private ImportStopped Lost() => new(LoginFailure(_calls.Failure)
        ?? CliFailure.Unreachable($"the target {node} does not answer: {Screen.Safe(_calls.Failure).TrimEnd('.')}."));

    private CliFailure? LoginFailure(string error) => error.Split(' ') is ["NOAUTH" or "WRONGPASS", ..]
        ? CliFailure.Usage($"the target {node} refused the login. Check the URL's user, and --target-password-file.")
        : null;
}
