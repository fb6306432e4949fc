namespace Trefoil.Consensus.Membership;

/// <summary>Local health awareness (Lifeguard, IV-A): a member that may be the slow one probes slowly.</summary>
internal sealed class LocalHealth(int worst)
{
    /// <summary>0 when healthy. Probes take one interval more for each point.</summary>
    public int Score { get; private set; }

    /// <summary>Worse than one refutation or one lost nack explains.</summary>
    public bool IsPoor => Score > 1;

    public TimeSpan Stretch(TimeSpan time) => time * (Score + 1);

    public void Worsen(int points) => Score = Math.Min(worst, Score + points);

    public void Improve() => Score = Math.Max(0, Score - 1);
}
