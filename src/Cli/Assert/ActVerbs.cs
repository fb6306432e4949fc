using System.Text;
using Trefoil.Assertions.Model;
using Trefoil.Claims;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>vote, retract and review: signed if there is a key, else anonymous.</summary>
internal sealed class ActVerbs(AssertClient client, AssertionId id, SigningKey? key, bool json, TextWriter output)
{
    public async Task<CliFailure?> VoteAsync(decimal value, CancellationToken cancellation) =>
        Ppm.TryFrom(value, Ppm.One, out var ppm)
            ? await SendAsync(Act.Vote($"{id}", (double)Ppm.ToDecimal(ppm)), "voted", cancellation)
            : CliFailure.Usage("assert vote: --value must be a number from -1 to 1.");

    public Task<CliFailure?> RetractAsync(CancellationToken cancellation) =>
        SendAsync(Act.Retraction($"{id}"), "retracted", cancellation);

    public async Task<CliFailure?> ReviewAsync(string name, CancellationToken cancellation) =>
        Lifecycles.TryParse(Encoding.UTF8.GetBytes(name), out var state)
            ? await SendAsync(Act.Review($"{id}", Lifecycles.NameOf(state)), "reviewed", cancellation)
            : CliFailure.Usage($"assert review: --state must be one of {string.Join(", ", Lifecycles.All)}, not '{name}'.");

    private async Task<CliFailure?> SendAsync(Act act, string done, CancellationToken cancellation)
    {
        var (answer, failure) = await client.ActAsync(act, key, cancellation);
        if (failure is null)
        {
            var note = answer.Said("changed") == "true" ? done : "unchanged";
            output.WriteLine(json ? answer.GetRawText() : $"{id} {note}");
        }

        return failure;
    }
}
