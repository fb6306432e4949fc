using System.Text;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;
using Trefoil.Wire.Rdb;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Streams;

/// <summary>Makes each random change both to a stream in a table and to plain collections.</summary>
internal sealed class ModelledStream(SlotTable table, Prng random, StreamLimits limits, int consumers)
{
    private static readonly string[] Texts =
    [
        "", "v", "0", "-1", "63", "-4097", "007", "70000", $"{long.MinValue}", $"{long.MaxValue}",
        new('x', 63), new('y', 200),
    ];

    private readonly SortedList<StreamId, string> _entries = [];
    private readonly SortedDictionary<string, Group> _groups = new(StringComparer.Ordinal);
    private StreamId _lastId;
    private StreamId _maxDeleted;
    private long _added;
    private long _nowMs = 1000;

    public StreamValue Stream => table.Look(Key, 0).Stream ?? table.CreateStream(Key);

    private static ReadOnlySpan<byte> Key => "k"u8;

    public List<string> Expected() =>
    [
        .. _entries.Values,
        $"{_entries.Count} of {_added}, {_entries.Keys.FirstOrDefault()} to {_lastId}, deleted {_maxDeleted}",
        .. _groups.SelectMany(group => group.Value.Lines(group.Key)),
    ];

    public void CheckRange()
    {
        var (first, last) = (AnyId(), AnyId());
        var expected = _entries.Where(entry => entry.Key >= first && entry.Key <= last)
            .Select(entry => entry.Value).ToList();
        Assert.Equal(expected, StreamText.Entries(Stream, first, last));
        Assert.Equal(Enumerable.Reverse(expected), StreamText.Entries(Stream, first, last, reverse: true));
    }

    public void Change()
    {
        _nowMs++;
        var (choice, name) = (random.Below(1000), $"g{random.Below(3)}");
        if (choice < 500)
        {
            Add();
        }
        else if (choice < 560)
        {
            var id = AnyId();
            Assert.Equal(_entries.ContainsKey(id), table.DeleteEntry(Stream, id));
            _maxDeleted = _entries.Remove(id) && id > _maxDeleted ? id : _maxDeleted;
        }
        else if (choice < 580)
        {
            Trim();
        }
        else if (choice < 582)
        {
            Assert.Equal(_groups.Remove(name), table.RemoveGroup(Stream, Bytes(name)));
        }
        else if (choice < 590 || !_groups.TryGetValue(name, out var group))
        {
            group = _groups[name] = _groups.GetValueOrDefault(name) ?? new Group();
            (group.LastId, group.Read) = (AnyId(), random.Below(9) - 1);
            table.SetGroup(Stream, Bytes(name), group.LastId, group.Read);
        }
        else
        {
            Change(Bytes(name), group, random.Below(50) == 0 ? "" : $"c{random.Below(consumers)}");
        }
    }

    private static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    private void Add()
    {
        _lastId = random.Below(20) switch
        {
            0 => new(_lastId.Ms + (1UL << 40), ulong.MaxValue - (ulong)random.Below(3)),
            < 8 => new(_lastId.Ms + 1 + (ulong)random.Below(200), 0),
            _ => _lastId.Next!.Value,
        };
        var (packer, line) = (FieldPacker.Start(), $"{_lastId}");
        var names = random.Chance(0.8) ? ["name", "7"] : Enumerable.Range(0, 1 + random.Below(3)).Select(_ => Text());
        foreach (var field in names)
        {
            var value = random.Below(300) == 0 ? new string('z', 17_000) : Text();
            packer.Add(Bytes(field), Bytes(value));
            line += $" {field}={value}";
        }

        table.AddEntry(Key, table.Look(Key, 0).Stream, _lastId, packer.Pack(), limits);
        _entries.Add(_lastId, line);
        _added++;
    }

    private void Trim()
    {
        var (approximate, byId) = (random.Chance(0.5), random.Chance(0.5));
        var excess = Math.Min(_entries.Count, random.Below(200) == 0 ? int.MaxValue : random.Below(20));
        var removed = byId
            ? table.TrimBefore(Stream, excess < _entries.Count ? _entries.Keys[excess] : StreamId.Max, approximate, 0)
            : table.TrimToLength(Stream, _entries.Count - excess, approximate, 0);
        Assert.InRange(removed, approximate ? 0 : excess, excess);
        for (; removed > 0; removed--)
        {
            _entries.RemoveAt(0);
        }
    }

    private void Change(byte[] name, Group group, string consumer)
    {
        var activeMs = group.Consumers.TryGetValue(consumer, out var known) ? known.ActiveMs : -1;
        var isActive = random.Chance(0.8);
        var ids = Enumerable.Range(0, 1 + random.Below(6)).Select(_ => AnyId()).ToArray();
        switch (random.Below(20))
        {
            case 0:
                var owned = group.Pending.Where(pending => pending.Value.Consumer == consumer).ToList();
                Assert.Equal(
                    group.Consumers.Remove(consumer) ? owned.Count : -1,
                    table.RemoveConsumer(Stream, name, Bytes(consumer)));
                owned.ForEach(pending => group.Pending.Remove(pending.Key));
                return;
            case < 8:
                Assert.Equal(ids.Count(group.Pending.Remove), table.Acknowledge(Stream, name, ids));
                return;
            case < 10:
                isActive = false;
                Assert.Equal(
                    !group.Consumers.ContainsKey(consumer), table.SeeConsumer(Stream, name, Bytes(consumer), _nowMs));
                break;
            case < 14:
                Delivery[] claims = [.. ids.Select(id => new Delivery(id, random.Below(5000), random.Below(5)))];
                table.Claim(Stream, name, Bytes(consumer), claims, _nowMs, isActive);
                Array.ForEach(claims, each => group.Pending[each.Id] = (consumer, each.DeliveredMs, each.Deliveries));
                break;
            default:
                var read = _entries.Keys.Where(id => id > group.LastId).Take(random.Below(30)).ToList();
                (group.LastId, group.Read) = (read.LastOrDefault(group.LastId), group.Read + read.Count);
                table.Deliver(Stream, name, Bytes(consumer), group.LastId, group.Read, _nowMs, noAck: !isActive);
                (isActive ? read : []).ForEach(id => group.Pending[id] = (consumer, _nowMs, 1));
                break;
        }

        group.Consumers[consumer] = (_nowMs, isActive ? _nowMs : activeMs);
    }

    private string Text() => Texts[random.Below(Texts.Length)];

    private StreamId AnyId()
    {
        var id = _entries.Count == 0 ? _lastId : _entries.Keys[random.Below(_entries.Count)];
        return random.Below(10) switch { 0 => id.Next!.Value, 1 => id.Previous ?? id, _ => id };
    }

    private sealed class Group
    {
        public StreamId LastId { get; set; }

        public long Read { get; set; }

        public SortedDictionary<StreamId, (string Consumer, long Ms, long Count)> Pending { get; } = [];

        public SortedDictionary<string, (long SeenMs, long ActiveMs)> Consumers { get; } = new(StringComparer.Ordinal);

        public IEnumerable<string> Lines(string name)
        {
            var owned = Pending.ToLookup(each => each.Value.Consumer, each => each.Key);
            return
            [
                $"group {name} at {LastId}, read {Read}, pending {Pending.Count}",
                .. Pending.Select(each => $"{each.Key} {each.Value.Consumer} {each.Value.Ms} {each.Value.Count}"),
                .. Consumers.Select(each => $"consumer {each.Key} {each.Value.SeenMs} {each.Value.ActiveMs} "
                    + $"[{string.Join(' ', owned[each.Key])}]"),
            ];
        }
    }
}
