using System.Buffers;
using System.Text;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Moving;

/// <summary>Gives each field of a measurement one type, where InfluxDB allows one in each shard.</summary>
/// <remarks>Each value is judged alone, so a repeated import puts it in the same field again.</remarks>
internal sealed class FieldPlan
{
    /// <summary>A float holds every integer up to here.</summary>
    public const long MaxExact = 1L << 53;

    /// <summary>The order in which InfluxDB chooses the type for a query over several shards.</summary>
    private static readonly ValueKind[] Preferred =
        [ValueKind.Float, ValueKind.Integer, ValueKind.Unsigned, ValueKind.Text, ValueKind.Boolean];

    private readonly Dictionary<FieldKey, Change> _changes = [];
    private readonly List<StoredField> _stored = [];
    private readonly ArrayBufferWriter<byte> _point = new();

    public FieldPlan(IReadOnlySet<FieldKey> incoming, IEnumerable<FieldKey> existing)
    {
        var fixedKinds = existing.DistinctBy(key => key.Name).ToDictionary(key => key.Name, key => key.Kind);
        var taken = incoming.Select(key => key.Name).ToHashSet();
        foreach (var types in incoming.GroupBy(key => key.Name).OrderBy(types => types.Key, StringComparer.Ordinal))
        {
            var preferred = Preferred.First(kind => incoming.Contains(new(types.Key, kind)));
            var main = new FieldKey(types.Key, fixedKinds.GetValueOrDefault(types.Key, preferred));
            _stored.Add(new(main, main.Name));
            foreach (var other in types.Where(key => key != main))
            {
                var suffix = "_" + FieldKey.TypeName(other.Kind);
                while (!TryTake(other.Name + suffix, other.Kind))
                {
                    suffix += "_";
                }

                var mayWiden = main.IsNumber && other.Kind is ValueKind.Integer or ValueKind.Unsigned;
                _changes[other] = new(main.Kind, mayWiden, suffix);
                _stored.Add(new(other with { Name = other.Name + suffix }, main.Name));
            }
        }

        bool TryTake(string name, ValueKind kind) =>
            fixedKinds.GetValueOrDefault(name, kind) == kind && taken.Add(name);
    }

    public bool HasChanges => _changes.Count > 0;

    /// <summary>The target's fields that may get values.</summary>
    public IReadOnlyList<StoredField> Stored => _stored;

    /// <summary>A sentence for each type that cannot stay as it is.</summary>
    public IEnumerable<string> Describe()
    {
        foreach (var (key, change) in _changes)
        {
            var (from, to) = (FieldKey.TypeName(key.Kind), FieldKey.TypeName(change.To));
            var kept = $"kept as {Quoting.Name(key.Name + change.Suffix)}";
            var fate = change.MayWiden ? $"widened where that is exact, and otherwise {kept}" : kept;
            yield return $"field {Quoting.Name(key.Name)} is stored as {to}; its {from} values are {fate}";
        }
    }

    /// <summary>Rewrites one valid point. The result lasts until the next call.</summary>
    public ReadOnlySpan<byte> Apply(ReadOnlySpan<byte> point)
    {
        if (!HasChanges)
        {
            return point;
        }

        _point.ResetWrittenCount();
        var reader = new LineReader(point);
        reader.Next();
        var copied = 0;
        for (var start = reader.Start + reader.Series.Length; reader.NextField(); start = reader.Position)
        {
            if (!_changes.TryGetValue(new(Encoding.UTF8.GetString(reader.Name), reader.Kind), out var change))
            {
                continue;
            }

            if (change.MayWiden && Fits(reader.Kind, reader.Bits, change.To))
            {
                var letter = point[..reader.Position].LastIndexOfAny("iu"u8);
                _point.Write(point[copied..letter]);
                _point.Write(LineSpelling.NumberSuffix(change.To));
                copied = letter + 1;
            }
            else
            {
                var end = EndOfName(point, start);
                _point.Write(point[copied..end]);
                Encoding.UTF8.GetBytes(change.Suffix, _point);
                copied = end;
            }
        }

        _point.Write(point[copied..]);
        return _point.WrittenSpan;
    }

    private static bool Fits(ValueKind from, ulong bits, ValueKind to) => (from, to) switch
    {
        (ValueKind.Integer, ValueKind.Float) => (long)bits is >= -MaxExact and <= MaxExact,
        (ValueKind.Unsigned, ValueKind.Float) => bits <= MaxExact,
        _ => bits <= long.MaxValue,
    };

    private static int EndOfName(ReadOnlySpan<byte> point, int at)
    {
        while (point[at] != '=' || point[at - 1] == '\\')
        {
            at++;
        }

        return at;
    }

    private sealed record Change(ValueKind To, bool MayWiden, string Suffix);
}
