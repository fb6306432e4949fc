using FsCheck;

namespace Trefoil.Unit.Testing;

/// <summary>Property tests draw from <see cref="Soak.Seed"/>, so that a commit always gets the same cases.</summary>
internal static class Seeded
{
    public static Config Config =>
        Config.QuickThrowOnFailure.WithReplay(new Replay(new Rnd((ulong)Soak.Seed), null)).WithQuietOnSuccess(true);
}
