using System.Diagnostics.CodeAnalysis;
using Trefoil.Assertions.Model;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Reliability;

/// <summary>How far each agent can be believed. Immutable, and copied as bytes, so all nodes resolve alike.</summary>
internal sealed class ReliabilityModel
{
    /// <summary>No encoded model is larger.</summary>
    public const int MaxBytes = 1 << 20;

    /// <summary>The agents with the most claims are kept. The rest count as unknown.</summary>
    public const int MaxAgents = 10_000;

    /// <summary>The predicates with the most claims get a <see cref="ValueTable"/>.</summary>
    public const int MaxTables = 256;

    /// <summary>
    /// Confusion matrices go to the agents with the most claims of a predicate, until they fill this.
    /// </summary>
    public const int MaxMatrixBytes = 512 << 10;

    /// <summary>
    /// Where a predicate has no table, a mistake is taken to be one of this many equally likely values.
    /// </summary>
    public const int WrongValues = 10;

    private const byte Format = 1;

    /// <summary>Appends <see cref="Normalizes"/> and <see cref="Rules"/>. Only a model that has either uses
    /// it.</summary>
    private const byte ExtendedFormat = 2;

    private readonly AgentReliability[] _agents;
    private readonly AgentKey[] _keys;
    private readonly ValueTable[] _tables;
    private readonly ulong[] _predicates;

    /// <summary>Agents ascend by key, and tables by predicate.</summary>
    public ReliabilityModel(
        int claims, int questions, uint unknownAccuracyPpm, AgentReliability[] agents, ValueTable[] tables)
    {
        (Claims, Questions, UnknownAccuracyPpm) = (claims, questions, unknownAccuracyPpm);
        (_agents, _keys) = (agents, [.. agents.Select(agent => agent.Agent)]);
        (_tables, _predicates) = (tables, [.. tables.Select(table => table.Predicate)]);
    }

    /// <summary>How many claims counted: at most one per agent and question.</summary>
    public int Claims { get; }

    /// <summary>How many pairs of subject and predicate they were about.</summary>
    public int Questions { get; }

    /// <summary>The accuracy assumed of an agent that is not among <see cref="Agents"/>.</summary>
    public uint UnknownAccuracyPpm { get; }

    /// <summary>Ordered by key.</summary>
    public IReadOnlyList<AgentReliability> Agents => _agents;

    /// <summary>It was learned from the <see cref="NormalForm"/> of values, so its lens compares those.</summary>
    public bool Normalizes { get; init; }

    /// <summary>For at most <see cref="MaxTables"/> predicates.</summary>
    public IReadOnlyList<NumberRule> Rules { get; init; } = [];

    public static bool IsExtended(ReadOnlySpan<byte> encoded) => encoded is [ExtendedFormat, ..];

    public NumberRule? RuleOf(Utf8Text predicate)
    {
        var fingerprint = ValueTable.Fingerprint(predicate.Span);
        return Rules.Where(rule => rule.Predicate == fingerprint).Select(rule => (NumberRule?)rule).FirstOrDefault();
    }

    /// <summary>An agent and its index, which is negative if the agent is unknown.</summary>
    public AgentReliability Find(AgentKey agent, out int index)
    {
        index = Array.BinarySearch(_keys, agent);
        return index >= 0 ? _agents[index] : new AgentReliability(agent, 0, UnknownAccuracyPpm, Ppm.One);
    }

    public ValueTable? TableOf(Utf8Text predicate) =>
        Array.BinarySearch(_predicates, ValueTable.Fingerprint(predicate.Span)) is >= 0 and var at ? _tables[at] : null;

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Byte(Normalizes || Rules.Count > 0 ? ExtendedFormat : Format);
        writer.UInt32((uint)Claims);
        writer.UInt32((uint)Questions);
        writer.UInt32(UnknownAccuracyPpm);
        writer.Varint((ulong)_agents.Length);
        foreach (var agent in _agents)
        {
            agent.Agent.Write(writer);
            writer.UInt32((uint)agent.Claims);
            writer.UInt32(agent.AccuracyPpm);
            writer.UInt32(agent.PrecisionPpm);
        }

        writer.Varint((ulong)_tables.Length);
        Array.ForEach(_tables, table => table.Write(writer));
        if (IsExtended(writer.Written))
        {
            writer.Bool(Normalizes);
            writer.Varint((ulong)Rules.Count);
            foreach (var rule in Rules)
            {
                writer.UInt64(rule.Predicate);
                writer.UInt64(BitConverter.DoubleToUInt64Bits(rule.Scale));
            }
        }

        return writer.ToArray();
    }

    /// <summary>False if the bytes are malformed or of an unknown format.</summary>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out ReliabilityModel? model)
    {
        model = null;
        var reader = new ByteReader(bytes);
        if (bytes.Length > MaxBytes || reader.Byte() is not (Format or ExtendedFormat))
        {
            return false;
        }

        var (claims, questions, unknown) = ((int)reader.UInt32(), (int)reader.UInt32(), reader.UInt32());
        var agents = new List<AgentReliability>();
        for (var left = reader.Count(MaxAgents); left > 0 && !reader.Failed; left--)
        {
            agents.Add(new(AgentKey.Read(ref reader), (int)reader.UInt32(), reader.UInt32(), reader.UInt32()));
        }

        var tables = new List<ValueTable>();
        for (var left = reader.Count(MaxTables); left > 0 && !reader.Failed; left--)
        {
            tables.Add(ValueTable.Read(ref reader, agents.Count));
        }

        var normalizes = IsExtended(bytes) && reader.Bool();
        var rules = new NumberRule[IsExtended(bytes) ? reader.Count(MaxTables) : 0];
        foreach (ref var rule in rules.AsSpan())
        {
            rule = new(reader.UInt64(), BitConverter.UInt64BitsToDouble(reader.UInt64()));
        }

        var read = new ReliabilityModel(claims, questions, unknown, [.. agents], [.. tables])
        {
            Normalizes = normalizes,
            Rules = rules,
        };
        model = reader.Ended && read.IsValid ? read : null;
        return model is not null;
    }

    private bool IsValid =>
        Claims >= 0 && Questions >= 0 && UnknownAccuracyPpm is > 0 and < Ppm.One
        && ValueTable.Ascends(_keys) && ValueTable.Ascends(_predicates) && Rules.All(rule => rule.Scale >= 0)
        && _agents.All(agent => agent is
        {
            Claims: >= 0, AccuracyPpm: > 0 and < Ppm.One, PrecisionPpm: > 0 and <= AgentReliability.MaxPrecisionPpm,
        });
}
