using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Simulator.Clients;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator;

/// <summary>Checks that no store has a partial command and no serving primary lacks an acknowledged write.</summary>
internal sealed class AtomicityOracle(Simulation world)
{
    public const int Accounts = 6;

    /// <summary>The number of recent items checked after each record that a replica applies.</summary>
    private const int RecentItems = 16;

    private readonly List<Item> _items = [];
    private int _forgotten; // the first items, whose writes a reported loss may have taken

    /// <summary>Each area's database numbers, which equal the physical ones before any swap. Only physical database 0
    /// has a table per slot, so every fourth seed flushes it and the other seeds swap it.</summary>
    public int[] DatabasesOf(Area area) => (area, world.Options.Seed % 4 == 0) switch
    {
        (Area.Swapped, false) => [0, 2],
        (Area.Swapped, true) => [15, 2],
        (Area.Flushed, var isZero) => [isZero ? 0 : 15],
        _ => [1],
    };

    /// <summary>Account 0 is in the fixed database. Other balances are summed over the two swapped databases.</summary>
    public static (Area Area, string Key) Account(int number) =>
        (number == 0 ? Area.Fixed : Area.Swapped, string.Create(CultureInfo.InvariantCulture, $"account{number}"));

    public Item Add(Item item)
    {
        _items.Add(item);
        return item;
    }

    /// <summary>Call after acknowledged writes were lost. Earlier items must still be complete or absent.</summary>
    public void ForgetAcknowledgements() => _forgotten = _items.Count;

    /// <summary>Call after a replica has applied one record.</summary>
    public void CheckRecord(SimulatedNode node)
    {
        if (!node.Keys.Storage.Log.IsConsistent)
        {
            return;
        }

        if (Enumerable.Range(0, Accounts).Sum(account => Balance(node, account)) is not 0 and var sum)
        {
            throw Violation(node, $"accounts that add up to {sum}: a part of a transfer");
        }

        foreach (var item in _items.TakeLast(RecentItems))
        {
            StageOf(node, item, least: 0);
        }

        world.Counts.Add(SimulationCounts.Progress.SpanningRecordsJudged);
    }

    /// <summary>Checks every item, and that balances and database layout match the items present.</summary>
    public void CheckAll(SimulatedNode node, bool isServing)
    {
        if (!node.Keys.Storage.Log.IsConsistent)
        {
            return;
        }

        var (balances, swaps) = (new long[Accounts], 0);
        foreach (var item in _items.Where((item, i) => StageOf(node, item, isServing && i >= _forgotten ? item.Acknowledged : 0) > 0))
        {
            var (from, to, amount) = item.Transfer.GetValueOrDefault();
            balances[from] -= amount;
            balances[to] += amount;
            swaps += item.IsSwap ? 1 : 0;
        }

        for (var account = 0; account < Accounts; account++)
        {
            if (Balance(node, account) is var balance && balance != balances[account])
            {
                throw Violation(node, $"{balance} in account {account}, and receipts for {balances[account]}");
            }
        }

        var (store, swapped) = (node.Keys.Store, DatabasesOf(Area.Swapped));
        var layout = Catalog.LayoutOf(store.ExistingTable(Tables.Catalog));
        if (layout.Physical(swapped[0]) != swapped[swaps % 2] || (store.IsStandalone && store.Layout != layout))
        {
            throw Violation(node, $"a layout of databases that does not follow from its {swaps} swaps");
        }

        world.Counts.Add(isServing ? SimulationCounts.Progress.PrimariesJudged : SimulationCounts.Progress.StoresJudged);
    }

    private int StageOf(SimulatedNode node, Item item, int least)
    {
        // A key that is in both swapped databases is listed twice, and so matches no stage.
        var present = item.Keys.SelectMany(key => Entries(node, key).Select(_ => key)).ToList();
        for (var stage = item.Asked; stage >= 0; stage--)
        {
            if (present.SequenceEqual(item.Stages[stage]))
            {
                return stage >= least ? stage : throw Violation(
                    node, $"stage {stage} of {item.Keys[0].Key}, although stage {least} was acknowledged");
            }
        }

        throw Violation(node, $"[{string.Join(' ', present)}] of [{string.Join(' ', item.Keys)}]: a part of a command");
    }

    private long Balance(SimulatedNode node, int account) => Entries(node, Account(account)).Sum(entry => entry.Integer);

    private IEnumerable<KeyEntry> Entries(SimulatedNode node, (Area Area, string Key) key)
    {
        var name = Encoding.ASCII.GetBytes(key.Key);
        return DatabasesOf(key.Area)
            .Select(database => node.Keys.Store.ExistingTable(Tables.Of(database, name))?.Look(name, long.MinValue) ?? default)
            .Where(entry => entry.Exists);
    }

    private static OracleViolation Violation(SimulatedNode node, string what) =>
        new($"n{node.Index} at record {node.Keys.Storage.Log.LastLsn} holds {what}");
}
