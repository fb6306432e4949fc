using System.Text;
using Trefoil.Backup;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Xunit;
using static Trefoil.Unit.Backup.BackupBench;

namespace Trefoil.Unit.Backup;

public sealed class EncryptionTests
{
    private const string Secret = "a-secret-value";

    private static readonly RepositoryKey Key = KeyOf(1), Other = KeyOf(2);

    private readonly BackupBench _bench = new(key: Key);

    [Fact]
    public async Task Nothing_shows_content_and_the_key_alone_restores_it()
    {
        var end = await FillAsync(_bench);
        BackupBench plain = new(), second = new(key: Key);
        await FillAsync(plain);
        await FillAsync(second);

        Assert.All(_bench.Store.Objects.Where(stored => !Layout.IsMark(stored.Key)), stored =>
        {
            Assert.True(RepositoryCipher.IsSealed(stored.Key, stored.Value));
            Assert.DoesNotContain(Secret, Encoding.Latin1.GetString(stored.Value));
        });
        Assert.Empty(_bench.Store.Names("chunks/").Intersect([.. plain.Store.Names(""), .. second.Store.Names("")]));
        _bench.Reopen(Key);
        Assert.Equal(Secret, await _bench.ValueAtAsync(end));
        Assert.Empty(await _bench.ProblemsAsync());
    }

    [Fact]
    public async Task Unchanged_data_is_stored_once_and_a_prune_keeps_the_key()
    {
        _bench.Source.Keys.Fill(2500, bytes: 4000);
        var first = await _bench.CreateAsync();
        _bench.Reopen(Key);
        var same = await _bench.CreateAsync();
        _bench.Source.Keys.Set("k000100x", "inserted");
        var changed = await _bench.CreateAsync();
        await _bench.PruneAsync();

        Assert.Equal(0, same.UploadedChunks);
        Assert.InRange(changed.UploadedChunks, 1, first.UploadedChunks - 1);
        Assert.Equal([Layout.Fence], _bench.Store.Names("locks/"));
        _bench.Reopen(Key);
        Assert.Empty(await _bench.ProblemsAsync());
    }

    [Theory]
    [InlineData(1, 2, "", "The key in 'key-2' does not open mem:")]
    [InlineData(1, 0, "", "mem: is encrypted. Pass its key with --key-file.")]
    [InlineData(0, 1, "", "mem: is not encrypted")]
    [InlineData(1, 1, "encryption/", "its key object in encryption/ is missing")]
    [InlineData(1, 0, "encryption/", "mem: is encrypted")]
    [InlineData(1, 1, "encryption/ locks/", "its key object in encryption/ is missing")]
    [InlineData(1, 0, "encryption/ locks/", "its key object in encryption/ is missing")]
    public async Task A_repository_that_does_not_fit_the_key_is_refused_and_left_as_it_is(
        byte made, byte given, string deleted, string expected)
    {
        var bench = new BackupBench(key: made == 0 ? null : KeyOf(made));
        await FillAsync(bench);
        foreach (var name in deleted.Split(' ', StringSplitOptions.RemoveEmptyEntries).SelectMany(bench.Store.Names))
        {
            bench.Store.Damage(name, "missing");
        }

        var names = bench.Store.Names("");
        bench.Reopen(given == 0 ? null : KeyOf(given));

        Assert.Contains(expected, await bench.RefusalAsync(new()));
        Func<Task>[] verbs =
        [
            () => bench.CreateAsync(), () => bench.ArchiveAsync(), bench.ListAsync, bench.CheckAsync,
            () => bench.PruneAsync(), () => bench.ProblemsAsync(),
        ];
        await Assert.AllAsync(verbs, async verb => Assert.Contains(expected, await FailureAsync(verb())));
        Assert.Equal(names, bench.Store.Names(""));
    }

    [Theory]
    [MemberData(nameof(Harms))]
    public async Task A_changed_swapped_or_missing_object_is_named_before_a_restore_writes(string folder, string how)
    {
        var end = await FillAsync(_bench);
        var other = new BackupBench(key: how == "plain" ? null : Key);
        await FillAsync(other);
        var name = _bench.Store.Names(folder)[0];
        if (how is "missing" or "flipped")
        {
            _bench.Store.Damage(name, how);
        }
        else
        {
            _bench.Store.Objects[name] = how switch
            {
                "emptied" => [],
                "changed" => Changed(name, _bench.Store.Objects[name]),
                "swapped" => _bench.Store.Objects[_bench.Store.Names(folder)[^1]],
                _ => other.Store.Objects[other.Store.Names(folder)[0]],
            };
        }

        _bench.Reopen(Key);
        var id = Layout.IdOf(_bench.Store.Names("backups/")[0]);

        var expected = $"mem:/{name} is {(how == "missing" ? "missing" : "damaged")}";
        Assert.Contains(expected, await _bench.RefusalAsync(new() { BackupId = id, UntilMs = end }));
        Assert.Contains(expected, string.Concat(await _bench.ProblemsAsync()));
    }

    public static TheoryData<string, string> Harms() =>
    [
        .. from folder in "backups/ chunks/ archive/".Split(' ')
           from how in "flipped changed emptied swapped foreign plain missing".Split(' ')
           where (folder, how) != ("backups/", "missing") // An earlier backup may be removed by hand.
           select (folder, how),
    ];

    [Fact]
    public async Task Any_flipped_bit_or_cut_in_a_key_object_or_manifest_is_damage()
    {
        await FillAsync(_bench);
        foreach (var name in new[] { Layout.Key(1), _bench.Store.Names("backups/")[0] })
        {
            var whole = _bench.Store.Objects[name];
            for (var at = 0; at < whole.Length; at++)
            {
                byte[] flipped = [.. whole[..at], (byte)(whole[at] ^ (1 << (at % 8))), .. whole[(at + 1)..]];
                foreach (var bytes in new[] { whole[..at], flipped })
                {
                    _bench.Store.Objects[name] = bytes;
                    var read = _bench.Reopen(Key).ReadAsync(name, Cancellation);
                    Assert.Contains($"{name} is damaged", await FailureAsync(read));
                }
            }

            _bench.Store.Objects[name] = whole;
        }
    }

    [Fact]
    public async Task The_readers_of_plain_objects_report_a_newer_format()
    {
        await FillAsync(_bench);
        byte[] First(string folder) => _bench.Store.Objects[_bench.Store.Names(folder)[0]];

        Action[] readers =
            [() => Manifest.Decode(First("backups/"), "m"), () => Segment.Decode(First("archive/"), "s")];
        Assert.All(readers, read => Assert.Contains("format 101", Assert.Throws<BackupFailure>(read).Message));
    }

    /// <summary>Encryption is random, so this reads objects that another implementation has sealed.</summary>
    [Fact]
    public async Task The_format_of_a_key_object_a_seal_and_a_chunk_name_is_kept()
    {
        _bench.Store.Objects[Layout.Key(1)] = Convert.FromBase64String(
            "ZQaA3cE9gZwKtjVnsQtVtEFyqT56rD2/3o1EDlfs8YdZo6F5JvNW3zzxR+EO96YtUTJvG2YuFGdNsjOVnxfK8/3z"
            + "WrWOcLv35P1wbNS2JVpMZYxSNQ9Oz54FUQXhMYsAQWREwWiFiH/AG4FYpFChX1g=");
        _bench.Store.Objects["other/a"] = Convert.FromBase64String(
            "ZTBsfsilcprJ7yGFmmx0S3jx/U/qATyPDrwQEEeHkLkyP0JrCLSqgX9pfVOh+jaMkU9uyaU/ucuZ28MBe1mPErS0"
            + "km2xHvLF665zzfwVWJJy36O4ZW7rpcE5C/cCEcs=");

        Assert.Equal(Secret, Encoding.UTF8.GetString(await _bench.Repository.ReadAsync("other/a", Cancellation)));
        Assert.Equal(
            "e547bd865287864d8df9034b34af63752a88f9538cf57e0b7acc6bffa59b811d",
            _bench.Repository.HashOf("chunk"u8));
    }

    [Theory]
    [InlineData("")]
    [InlineData(Secret)]
    public async Task An_object_of_any_name_is_sealed_and_a_claim_knows_its_own_content(string text)
    {
        var content = Encoding.UTF8.GetBytes(text);

        Assert.True(await _bench.Repository.ClaimAsync("other/a", content, Cancellation));
        Assert.True(await _bench.Reopen(Key).ClaimAsync("other/a", content, Cancellation));
        Assert.False(await _bench.Repository.ClaimAsync("other/a", new byte[1], Cancellation));
        Assert.True(ObjectSeal.IsSealed(_bench.Store.Objects["other/a"]));
        Assert.Equal(content, await _bench.Repository.ReadAsync("other/a", Cancellation));
    }

    [Fact]
    public async Task Reading_leaves_an_empty_repository_empty_and_sees_it_begun()
    {
        var reader = _bench.Repository;
        Assert.Empty((await _bench.ListAsync()).Backups);
        Assert.Empty(_bench.Store.Objects);

        await _bench.Reopen(Key).CreateAsync("other/a", new byte[1], Cancellation);

        Assert.Equal([0], await reader.ReadAsync("other/a", Cancellation));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    [InlineData(1, 0)]
    [InlineData(0, 1)]
    public async Task A_second_run_at_any_step_of_the_first_never_mixes_keys(byte first, byte second)
    {
        for (var (step, isPast) = (0, false); !isPast; step++)
        {
            var (bench, left) = (new BackupBench(), step);
            RepositoryKey?[] keys = [first == 0 ? null : KeyOf(first), second == 0 ? null : KeyOf(second)];
            var succeeded = new bool[2];
            bench.Source.Keys.Fill(3);
            bench.Store.Hook = _ => Interlocked.Decrement(ref left) == -1 ? RunAsync(1) : Task.CompletedTask;
            await RunAsync(0);
            (isPast, bench.Store.Hook) = (left >= 0, null);

            Assert.Equal(first == second && !isPast ? 2 : 1, succeeded.Count(isOk => isOk));
            bench.Reopen(keys[Array.IndexOf(succeeded, true)]);
            Assert.Empty(await bench.ProblemsAsync());

            async Task RunAsync(int who) => succeeded[who] = await Record.ExceptionAsync(() => CreateRun.RunAsync(
                new(bench.Store, bench.Clock, null, keys[who]), bench.Source.Backup, new(), Cancellation)) is null;
        }
    }

    [Fact]
    public async Task A_first_backup_that_is_interrupted_at_any_step_can_be_repeated()
    {
        for (var (steps, isDone) = (0, false); !isDone; steps++)
        {
            var bench = new BackupBench(key: Key);
            bench.Source.Keys.Fill(3);
            bench.Store.DieAfter(steps);
            isDone = await Record.ExceptionAsync(() => bench.CreateAsync()) is null;
            bench.Store.Hook = null;
            bench.Reopen(Key);

            await bench.CreateAsync();
            Assert.Empty(await bench.ProblemsAsync());
        }
    }

    [Fact]
    public async Task A_key_change_that_is_interrupted_at_any_step_is_finished_by_repeating_it()
    {
        for (var (steps, isDone) = (0, false); !isDone; steps++)
        {
            var bench = new BackupBench(key: Key);
            var end = await FillAsync(bench);
            var running = bench.Repository;
            var data = bench.Store.Objects.Where(stored => stored.Key != Layout.Key(1)).ToList();
            bench.Store.DieAfter(steps);
            isDone = await Record.ExceptionAsync(() => bench.Reopen(Key).ChangeKeyAsync(Other, Cancellation)) is null;
            bench.Store.Hook = null;
            await bench.Reopen(isDone ? Other : Key).OpenAsync(Cancellation);

            Assert.Equal(Layout.Key(2), await bench.Reopen(Key).ChangeKeyAsync(Other, Cancellation));

            Assert.Contains("does not open", await FailureAsync(bench.Reopen(Key).OpenAsync(Cancellation)));
            Assert.All(data, stored => Assert.Same(stored.Value, bench.Store.Objects[stored.Key]));
            await running.CreateAsync("other/a", new byte[1], Cancellation);
            Assert.Equal([0], await bench.Reopen(Other).ReadAsync("other/a", Cancellation));
            Assert.Equal(Secret, await bench.ValueAtAsync(end));
        }
    }

    [Fact]
    public async Task Of_two_key_changes_at_once_only_one_is_made()
    {
        await FillAsync(_bench);
        _bench.Store.On("create encryption/", () =>
        {
            _bench.Store.Hook = null;
            return _bench.Reopen(Key).ChangeKeyAsync(KeyOf(3), Cancellation);
        });

        Assert.Contains("another key", await FailureAsync(_bench.Repository.ChangeKeyAsync(Other, Cancellation)));

        await _bench.Reopen(KeyOf(3)).OpenAsync(Cancellation);
        Assert.Single(_bench.Store.Names("encryption/"));
    }

    [Fact]
    public async Task A_key_change_needs_the_right_key_another_one_and_an_encrypted_repository()
    {
        var plain = new BackupBench();
        await FillAsync(plain);
        Assert.Contains("is empty", await FailureAsync(_bench.Repository.ChangeKeyAsync(Other, Cancellation)));
        await FillAsync(_bench);

        Assert.Contains("not encrypted", await FailureAsync(plain.Reopen(Key).ChangeKeyAsync(Other, Cancellation)));
        Assert.Contains("the same key", await FailureAsync(_bench.Repository.ChangeKeyAsync(Key, Cancellation)));
        _bench.Reopen(Other);
        Assert.Contains("does not open", await FailureAsync(_bench.Repository.ChangeKeyAsync(KeyOf(3), Cancellation)));
    }

    private static RepositoryKey KeyOf(byte number) => new([.. Enumerable.Repeat(number, 32)], $"key-{number}");

    /// <summary>One bit of the ciphertext differs, and the checksums are right.</summary>
    private static byte[] Changed(string name, byte[] stored)
    {
        var isManifest = name.StartsWith(Layout.Backups, StringComparison.Ordinal);
        var body = (isManifest ? SealedManifest.TryUnwrap(stored)! : stored)[..^32];
        body[40] ^= 1;
        byte[] seal = [.. body, .. Trefoil.Primitives.Blake3.Hash(body)];
        return isManifest ? SealedManifest.Wrap(seal) : seal;
    }

    /// <summary>Two backups with the same two chunks, and an archive. Returns its end.</summary>
    private static async Task<long> FillAsync(BackupBench bench)
    {
        bench.Source.Keys.Fill(3);
        bench.Source.Points.Fill(4);
        await bench.ArchiveAsync();
        await bench.CreateAsync();
        await bench.CreateAsync();
        return await bench.WriteAsync(Secret, bench.Source);
    }
}
