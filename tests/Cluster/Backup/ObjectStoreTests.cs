using System.Net;
using Amazon.S3;
using Trefoil.Backup;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Stores;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Backup;

public sealed class ObjectStoreTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Root => Path.Combine(_directory, "new", "repository");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_directory_keeps_the_contract_and_is_private()
    {
        using var store = ObjectStores.Open(Root);

        await KeepsTheContractAsync(store, many: 20);

        await store.DeleteAsync("ab/c/empty", Token);
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(Root, "ab")));
        Assert.Empty(Directory.GetFiles(Path.Combine(Root, ".tmp")));
        Assert.All(
            Directory.GetFileSystemEntries(_directory, "*", SearchOption.AllDirectories),
            path => Assert.Equal(0, (int)File.GetUnixFileMode(path) & 0b111_111));
    }

    [Fact]
    public async Task Only_a_write_makes_the_directory_and_its_loss_is_an_outage()
    {
        using var store = ObjectStores.Open(Root);
        Assert.Null(await store.ReadAsync("a/b", Token));
        Assert.Empty(await NamesAsync(store, ""));
        await store.DeleteAsync("a/b", Token);
        Assert.Empty(Directory.GetFileSystemEntries(_directory));

        await store.CreateAsync("a/b", new byte[1], Token);
        Directory.Move(Root, Root + "-away");
        await FailsEveryCallAsync(store, "is gone", isTransient: true);

        Directory.Move(Root + "-away", Root);
        Assert.Equal(["a/b"], await NamesAsync(store, ""));
        using var file = ObjectStores.Open(Path.Combine(Root, "a/b"));
        await FailsEveryCallAsync(file, "is a file", isTransient: false);
    }

    [Fact]
    public async Task Temporary_files_are_not_listed_and_old_ones_are_removed()
    {
        var temporaries = Directory.CreateDirectory(Path.Combine(Root, ".tmp")).FullName;
        var (old, fresh) = (Path.Combine(temporaries, "old"), Path.Combine(temporaries, "fresh"));
        File.WriteAllText(old, "");
        File.WriteAllText(fresh, "");
        File.SetLastWriteTimeUtc(old, File.GetLastWriteTimeUtc(old).AddHours(-2));
        using var store = ObjectStores.Open(Root);

        await store.CreateAsync("a", new byte[1], Token);

        Assert.Equal(["a"], await NamesAsync(store, ""));
        Assert.Equal([fresh], Directory.GetFiles(temporaries));
    }

    [Theory]
    [InlineData("")]
    [InlineData("s3:/bucket")]
    [InlineData("s3://")]
    [InlineData("s3://key:hunter2@bucket/a")]
    [InlineData("s3://bucket/../a")]
    [InlineData("https://key:hunter2@bucket")]
    public void A_malformed_location_is_refused_and_not_repeated(string location)
    {
        var message = Assert.Throws<BackupFailure>(() => ObjectStores.Open(location)).Message;

        Assert.Contains("s3://BUCKET/PREFIX", message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
    }

    [Fact]
    [Interop]
    public async Task S3_keeps_the_contract_and_tells_outages_from_mistakes()
    {
        await using var server = await S3Server.StartAsync();
        S3Store Open(string url, params string[] variables) => new(server.AddressOf(url, variables), TimeProvider.System);
        using var neighbour = Open(S3Server.Url("site/one b+2"));
        await neighbour.CreateAsync("a/b", new byte[1], Token);
        using var store = Open(S3Server.Url("site/one b+/"));

        await KeepsTheContractAsync(store, many: 1010);

        server.Relay.Mode = RelayMode.LoseOneAnswer;
        Assert.True(await store.CreateAsync("lost", new byte[1], Token));
        Assert.Equal(RelayMode.Open, server.Relay.Mode);

        using var wrongSecret = Open(store.Location, "AWS_SECRET_ACCESS_KEY=wrong");
        await FailsEveryCallAsync(wrongSecret, "Check AWS_SECRET_ACCESS_KEY", isTransient: false);
        using var wrongKey = Open(store.Location, "AWS_ACCESS_KEY_ID=wrong");
        await FailsEveryCallAsync(wrongKey, "Check AWS_ACCESS_KEY_ID", isTransient: false);
        using var noBucket = Open("s3://missing");
        await FailsAsync(() => noBucket.ReadAsync("a", Token), "the bucket does not exist", isTransient: false);
        await FailsAsync(() => NamesAsync(noBucket, ""), "the bucket does not exist", isTransient: false);
        Assert.All(
            ["AWS_SECRET_ACCESS_KEY=", "AWS_ENDPOINT_URL=127.0.0.1:1", "AWS_REGION=a/b"],
            line => Assert.Contains(
                line.Split('=')[0], Assert.Throws<BackupFailure>(() => Open(store.Location, line)).Message, StringComparison.Ordinal));

        server.BeginOutage();
        await FailsEveryCallAsync(store, "does not answer", isTransient: true);
        server.Relay.Mode = RelayMode.Silent;
        using var impatient = new S3Store(server.AddressOf(store.Location), TimeProvider.System) { Patience = TimeSpan.FromSeconds(0.1) };
        await FailsEveryCallAsync(impatient, "does not answer in time", isTransient: true);
        server.EndOutage();
        Assert.Equal(new byte[1], await store.ReadAsync("lost", Token));
        using var lister = Open(store.Location, "AWS_ACCESS_KEY_ID=lister");
        await FailsAsync(() => lister.ReadAsync("lost", Token), "kms:Decrypt", isTransient: false);
        using var misdated = new S3Store(server.AddressOf(store.Location), new StoppedClock());
        Assert.InRange(TimeProvider.System.GetUtcNow() - await misdated.NowAsync(Token), TimeSpan.Zero, Site.Deadline);
        await RestoresThroughAsync(server);
    }

    [Fact]
    public async Task An_S3_server_that_ignores_conditional_writes_gets_no_object_of_a_repository()
    {
        var (port, written) = (Ports.Take(), new List<string>());
        using var server = new HttpListener { Prefixes = { $"http://127.0.0.1:{port}/" } };
        server.Start();
        _ = Task.Run(async () =>
        {
            while (await server.GetContextAsync() is var call)
            {
                written.Add(call.Request.Url!.AbsolutePath);
                await call.Request.InputStream.CopyToAsync(Stream.Null);
                call.Response.Close();
            }
        }, Token);
        using var store = new S3Store(S3Server.AddressAt(port, S3Server.Url("r")), TimeProvider.System);

        await FailsAsync(() => store.CreateAsync("a", new byte[1], Token), "ignores If-None-Match", isTransient: false);

        Assert.DoesNotContain("/backups/r/a", written);
    }

    /// <summary>The verbs take an s3:// address. <see cref="S3DisasterTests"/> is the long form.</summary>
    private static async Task RestoresThroughAsync(S3Server server)
    {
        using var repository = new TestRepository(server);
        await using var source = await Site.StartAsync(1);
        await using var target = await Site.StartAsync(1);
        var data = await FixedData.WriteAsync(source, bulkKeys: 100);
        server.Relay.Mode = RelayMode.LoseOneAnswer;
        await repository.JsonAsync("create", source);
        Assert.Equal(RelayMode.Open, server.Relay.Mode);

        // One chunk of data gets a cold storage class, and another is cut short. That of the settings is always new.
        using var admin = server.Admin();
        var name = Assert.Single(await NamesAsync(repository.Store, Layout.Backups));
        var models = Manifest.Decode((await repository.Store.ReadAsync(name, Token))!, name).Models;
        var chunks = models.Where(model => model.Name != "cluster").SelectMany(model => model.Chunks())
            .Distinct().Select(Layout.Chunk).ToList();
        await admin.PutObjectAsync(
            new()
            {
                BucketName = S3Server.Bucket,
                Key = $"site/one/{chunks[0]}",
                InputStream = new MemoryStream((await repository.Store.ReadAsync(chunks[0], Token))!),
                StorageClass = S3StorageClass.Glacier,
            },
            Token);
        await repository.Store.ReplaceAsync(chunks[1], new byte[1], Token);
        Assert.Equal(3, (await repository.JsonAsync("create", source)).GetProperty("uploaded_chunks").GetInt32());

        await admin.PutBucketVersioningAsync(
            new() { BucketName = S3Server.Bucket, VersioningConfig = new() { Status = VersionStatus.Enabled } }, Token);
        var pruned = (await repository.RunAsync("prune", null, "--keep", "1")).Ok();
        Assert.Contains("stays as noncurrent versions", pruned.Output, StringComparison.Ordinal);
        await repository.JsonAsync("restore", target);
        await data.CompareAsync(target);
    }

    private static async Task KeepsTheContractAsync(IObjectStore store, int many)
    {
        var began = TimeProvider.System.GetUtcNow();
        var large = Enumerable.Range(0, 5 << 20).Select(i => (byte)(i % 251)).ToArray();
        Assert.Empty(await NamesAsync(store, ""));
        Assert.Null(await store.ReadAsync("a/b", Token));

        string[] names = [.. Enumerable.Range(0, many).Select(i => $"many/{i % 3}/{i}").Order(StringComparer.Ordinal)];
        await Parallel.ForEachAsync(
            names, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (name, _) => await store.CreateAsync(name, default, Token));
        Assert.Equal(names, await NamesAsync(store, "many/"));

        Assert.True(await store.CreateAsync("a/b", large.AsMemory(1), Token));
        Assert.False(await store.CreateAsync("a/b", large.AsMemory(1), Token));
        Assert.False(await store.CreateAsync("a/b", new byte[1], Token));
        Assert.True(await store.CreateAsync("ab/c/empty", default, Token));

        var read = await store.ReadAsync("a/b", Token);
        Assert.True(large.AsSpan(1).SequenceEqual(read));
        Assert.Equal(0, (await store.ReadAsync("ab/c/empty", Token))?.Length);
        var listed = Assert.Single(await store.ListAsync("a/", Token).ToListAsync(Token));
        Assert.Equal(("a/b", large.Length - 1L), (listed.Name, listed.Bytes));
        Assert.InRange(listed.Modified, began.AddMinutes(-1), began.AddMinutes(10));

        Assert.InRange(await store.NowAsync(Token), listed.Modified.AddSeconds(-1), began.AddMinutes(10));
        await store.ReplaceAsync("a/b", new byte[2], Token);
        Assert.Equal(new byte[2], await store.ReadAsync("a/b", Token));
        Assert.True(await store.ExistsAsync("a/b", Token));

        await store.DeleteAsync("a/b", Token);
        await store.DeleteAsync("a/b", Token);
        Assert.False(await store.ExistsAsync("a/b", Token) || store.HasKeptDeleted);
        Assert.Equal(names.Prepend("ab/c/empty"), await NamesAsync(store, ""));

        var won = await Task.WhenAll(Enumerable.Range(0, 8).Select(i => store.CreateAsync("race", new[] { (byte)i }, Token)));
        Assert.Single(won, isWinner => isWinner);
        Assert.Equal(new[] { (byte)Array.IndexOf(won, true) }, await store.ReadAsync("race", Token));

        foreach (var name in new[] { "../a", "/a", "a//b", @"a\b", "" })
        {
            await FailsAsync(() => store.ReadAsync(name, Token), "is not the name of an object", isTransient: false);
        }
    }

    private static async Task<string[]> NamesAsync(IObjectStore store, string folder) =>
        [.. (await store.ListAsync(folder, Token).ToListAsync(Token)).Select(item => item.Name).Order(StringComparer.Ordinal)];

    private static Task FailsEveryCallAsync(IObjectStore store, string text, bool isTransient) => Task.WhenAll(
        FailsAsync(() => store.CreateAsync("x/y", new byte[1], Token), text, isTransient),
        FailsAsync(() => store.ReadAsync("x/y", Token), text, isTransient),
        FailsAsync(() => store.DeleteAsync("x/y", Token), text, isTransient),
        FailsAsync(() => NamesAsync(store, "x/"), text, isTransient));

    private static async Task FailsAsync(Func<Task> call, string text, bool isTransient)
    {
        var failure = await Assert.ThrowsAsync<BackupFailure>(call);
        Assert.True(failure.IsTransient == isTransient && failure.Message.Contains(text, StringComparison.Ordinal), failure.ToString());
        Assert.DoesNotContain(S3Server.Secret, failure.Message, StringComparison.Ordinal);
    }

    private sealed class StoppedClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch;
    }
}
