using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Trefoil.Backup;
using Trefoil.Backup.Stores;

namespace Trefoil.Unit.Backup;

/// <summary>A store in memory whose steps a test can watch, fail or hold.</summary>
internal sealed class FaultyStore(TimeProvider time) : IObjectStore
{
    private readonly ConcurrentDictionary<string, DateTimeOffset> _modified = [];

    /// <summary>Setting it mounts another volume.</summary>
    public ConcurrentDictionary<string, byte[]> Objects { get; set; } = [];

    /// <summary>Runs before each step, such as <c>create chunks/…</c>, and after a create as <c>created chunks/…</c>.</summary>
    public Func<string, Task>? Hook { get; set; }

    /// <summary>The objects that a lifecycle rule has made unreadable.</summary>
    public ConcurrentDictionary<string, bool> Cold { get; } = [];

    public string Location => "mem:";

    public bool HasKeptDeleted => false;

    public static Task Outage => Task.FromException(new BackupFailure("mem: does not answer.") { IsTransient = true });

    public static Task Full => Task.FromException(new BackupFailure("Cannot write mem: the disk is full."));

    /// <summary>The names of the objects that have content.</summary>
    public IEnumerable<string> Data => Names("").Where(name => Objects[name].Length > 0);

    public string[] Names(string folder) =>
        [.. Objects.Keys.Where(name => name.StartsWith(folder, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];

    public void On(string prefix, Func<Task> act) =>
        Hook = step => step.StartsWith(prefix, StringComparison.Ordinal) ? act() : Task.CompletedTask;

    /// <summary>Fails every step after so many, which leaves what a killed process would.</summary>
    public void DieAfter(int steps) =>
        Hook = _ => Interlocked.Decrement(ref steps) < 0 ? throw new BackupFailure("Killed.") : Task.CompletedTask;

    public void Damage(string name, string how)
    {
        Objects.TryRemove(name, out var bytes);
        if (how != "missing")
        {
            bytes![bytes.Length / 2] ^= 1;
            Objects[name] = how == "truncated" ? bytes[..(bytes.Length / 2)] : bytes;
        }
    }

    public async Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        await StepAsync($"create {name}", cancellation);
        var isNew = Objects.TryAdd(name, content.ToArray());
        _modified[name] = isNew ? time.GetUtcNow() : _modified.GetValueOrDefault(name);
        await StepAsync($"created {name}", cancellation);
        return isNew;
    }

    public async Task ReplaceAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        await StepAsync($"replace {name}", cancellation);
        (Objects[name], _modified[name]) = (content.ToArray(), time.GetUtcNow());
        Cold.TryRemove(name, out _);
    }

    public async Task<bool> ExistsAsync(string name, CancellationToken cancellation)
    {
        await StepAsync($"find {name}", cancellation);
        return Objects.ContainsKey(name);
    }

    public Task<DateTimeOffset> NowAsync(CancellationToken cancellation) => Task.FromResult(time.GetUtcNow());

    public async Task<byte[]?> ReadAsync(string name, CancellationToken cancellation)
    {
        await StepAsync($"read {name}", cancellation);
        return Cold.ContainsKey(name) ? throw new BackupFailure($"{name} is cold.") : Objects.GetValueOrDefault(name);
    }

    public async IAsyncEnumerable<StoredObject> ListAsync(
        string folder, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await StepAsync($"list {folder}", cancellation);
        foreach (var (name, bytes) in Objects.Where(entry => entry.Key.StartsWith(folder, StringComparison.Ordinal)))
        {
            yield return new(name, bytes.Length, _modified.GetValueOrDefault(name)) { IsCold = Cold.ContainsKey(name) };
        }
    }

    public async Task DeleteAsync(string name, CancellationToken cancellation)
    {
        await StepAsync($"delete {name}", cancellation);
        Objects.TryRemove(name, out _);
        Cold.TryRemove(name, out _);
    }

    public void Dispose()
    {
    }

    private Task StepAsync(string step, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        return Hook?.Invoke(step) ?? Task.CompletedTask;
    }
}
