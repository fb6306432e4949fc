using System.Text.Json;
using Trefoil.Backup.Stores;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Backup;

/// <summary>Runs the backup verbs on a temporary directory, or on a prefix of <paramref name="s3"/>.</summary>
internal sealed class TestRepository(S3Server? s3 = null) : IDisposable
{
    public S3Server? S3 => s3;

    /// <summary>For the drill's nodes and other files.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    public string Location => s3 is null ? Path.Combine(Folder, "repository") : S3Server.Url("site/one");

    /// <summary>The objects themselves, to damage them.</summary>
    public IObjectStore Store =>
        field ??= s3 is null ? ObjectStores.Open(Location) : new S3Store(s3.AddressOf(Location), TimeProvider.System);

    public Task<ToolResult> RunAsync(string verb, Site? site, params string[] options) =>
        Tool.RunLongAsync("env", Arguments(verb, site, options));

    /// <summary>The JSON of a verb that must succeed.</summary>
    public async Task<JsonElement> JsonAsync(string verb, Site? site, params string[] options) =>
        JsonElement.Parse((await RunAsync(verb, site, [.. options, "-o", "json"])).Ok().Output);

    public BackgroundVerb Start(string verb, Site? site, params string[] options) => new(Arguments(verb, site, options));

    public void Dispose()
    {
        Store.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    private string[] Arguments(string verb, Site? site, string[] options) =>
    [
        $"TMPDIR={Folder}", .. s3?.Variables ?? [], .. site?.Environment ?? [], Tool.Trefoil, "backup", verb,
        verb is "create" or "archive" ? "--to" : "--from", Location, .. site?.Options ?? [], .. options,
    ];
}
