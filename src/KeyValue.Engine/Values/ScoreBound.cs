using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>A cut point in a sorted set, by score, by member or by both.</summary>
/// <remarks>A bound by member alone is valid only if all scores are equal, as its commands require.</remarks>
internal readonly ref struct ScoreBound
{
    private readonly double _score;
    private readonly ReadOnlySpan<byte> _member;
    private readonly Kind _kind;

    private ScoreBound(Kind kind, double score, ReadOnlySpan<byte> member)
    {
        _kind = kind;
        _score = score;
        _member = member;
    }

    private enum Kind : byte
    {
        AtMember,
        BelowScore,
        AboveScore,
        BelowMember,
        AboveMember,
    }

    /// <summary>Just before this (score, member) position.</summary>
    public static ScoreBound At(double score, ReadOnlySpan<byte> member) => new(Kind.AtMember, score, member);

    /// <summary>Before all members with this score.</summary>
    public static ScoreBound Below(double score) => new(Kind.BelowScore, score, default);

    /// <summary>After all members with this score.</summary>
    public static ScoreBound Above(double score) => new(Kind.AboveScore, score, default);

    /// <summary>Before this member, ignoring scores.</summary>
    public static ScoreBound Below(ReadOnlySpan<byte> member) => new(Kind.BelowMember, 0, member);

    /// <summary>After this member, ignoring scores.</summary>
    public static ScoreBound Above(ReadOnlySpan<byte> member) => new(Kind.AboveMember, 0, member);

    /// <summary>As the overload below, but reads the entry only if the score does not decide.</summary>
    public bool IsAbove(double score, Entry entry) =>
        _kind < Kind.BelowMember && score != _score ? score < _score : IsAbove(score, entry.Key);

    /// <summary>True if this (score, member) position is before the bound.</summary>
    public bool IsAbove(double score, ReadOnlySpan<byte> member) => _kind switch
    {
        Kind.BelowScore => score < _score,
        Kind.AboveScore => score <= _score,
        Kind.BelowMember => member.SequenceCompareTo(_member) < 0,
        Kind.AboveMember => member.SequenceCompareTo(_member) <= 0,
        _ => score < _score || (score == _score && member.SequenceCompareTo(_member) < 0),
    };
}
