using System.CommandLine;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Backup;

/// <summary>The options with which one verb names and opens its repository.</summary>
internal sealed class RepositoryOptions
{
    private readonly Option<string> _location;

    private readonly Option<string> _keyFile = new("--key-file")
    {
        Description = "A file with the repository's key, 64 hexadecimal digits. A new repository is then encrypted.",
        HelpName = "FILE",
    };

    private readonly Option<bool> _awsChain = new("--aws-credential-chain")
    {
        Description = "For S3, also use AWS profiles and the roles of a pod, container or instance.",
    };

    /// <summary>Adds the options to a verb. <paramref name="name"/> is that of the location's option.</summary>
    public RepositoryOptions(Command command, string name, bool needsKey = false)
    {
        _location = BackupOptions.Location(name);
        if (needsKey)
        {
            (_keyFile.Required, _keyFile.Description) = (true, "A file with the repository's current key.");
        }

        command.Options.Insert(0, _location);
        command.Options.Insert(1, _keyFile);
        command.Options.Add(_awsChain);
    }

    public Option<string> Location => _location;

    public RepositoryAccess AccessOf(ParseResult parsed) => new(parsed.GetValue(_keyFile), parsed.GetValue(_awsChain));

    /// <summary>These options as they were given, for another command.</summary>
    public IEnumerable<string> WordsOf(ParseResult parsed) =>
    [
        _location.Name, parsed.GetRequiredValue(_location),
        .. parsed.GetValue(_keyFile) is { } file ? [_keyFile.Name, file] : Array.Empty<string>(),
        .. parsed.GetValue(_awsChain) ? [_awsChain.Name] : Array.Empty<string>(),
    ];

    /// <summary>Runs <paramref name="work"/> once the repository is known to fit the key, or the lack of one.</summary>
    public Task<CliFailure?> RunAsync(
        ParseResult parsed, Terminal terminal, TimeProvider time, Func<BackupSession, Task<BackupOutcome>> work,
        CancellationToken cancellation) => RunUncheckedAsync(parsed, terminal, time, async session =>
        {
            await session.Repository.OpenAsync(cancellation);
            return await work(session);
        });

    /// <summary>For a key change, which is repeated with a key that may no longer open the repository.</summary>
    public Task<CliFailure?> RunUncheckedAsync(
        ParseResult parsed, Terminal terminal, TimeProvider time, Func<BackupSession, Task<BackupOutcome>> work) =>
        BackupSession.RunAsync(parsed, parsed.GetRequiredValue(_location), terminal, time, work, AccessOf(parsed));
}
