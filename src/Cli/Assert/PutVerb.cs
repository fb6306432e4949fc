using Trefoil.Assertions.Model;
using Trefoil.Claims;
using Trefoil.Cli.Output;
using Trefoil.Security;

namespace Trefoil.Cli.Assert;

/// <summary>put: one claim.</summary>
internal static class PutVerb
{
    private const string Replaced = "this claim does not count, because its author has set a value with a later time. "
        + "To make it current, use `trefoil assert set`, with a clock that is not behind.";

    public static async Task<CliFailure?> RunAsync(AssertClient client, byte[] claim, bool json, TextWriter output, CancellationToken cancellation)
    {
        var (answer, failure) = await client.AskAsync("/v1/assertions", claim, cancellation);
        if (failure is not null)
        {
            return failure;
        }

        var note = answer.Said("retracted") == "true" ? "known, and retracted" : answer.Said("created") == "true" ? "stored" : "known";
        note += answer.Said("replaced") == "true" ? ", but a value with a later time stays current" : "";
        output.WriteLine(json ? answer.GetRawText() : $"{Screen.Safe(answer.Said("id"))} {note}");
        return answer.Said("retracted") == "true"
            ? CliFailure.Failed("this claim was retracted, and does not count. To state it again, pass a new --nonce.")
            : answer.Said("replaced") == "true" ? CliFailure.Failed(Replaced)
            : null;
    }

    /// <summary>Whether a claim is well formed, but not valid now.</summary>
    public static bool IsOutOfPeriod(byte[] claim, TimeProvider time) =>
        AssertionJson.TryRead(claim, out var posted) is null
        && DatedUpdate.IsOutOfPeriod(posted!.Assertion.ValidFromMs, posted.Assertion.ValidToMs, time);

    /// <summary>Reads one claim from a stream. On failure, returns null and the reason.</summary>
    public static (byte[]? Json, string Problem) Read(Stream stream)
    {
        try
        {
            var claim = TextFile.Decode(stream).Peek(LineReader.MaxLine + 1);
            return claim.Length > LineReader.MaxLine
                ? (null, $"the claim exceeds {LineReader.MaxLine} bytes. Use import for several claims.")
                : (claim.ToArray(), "");
        }
        catch (IOException error)
        {
            return (null, $"stdin cannot be read: {error.Message}");
        }
    }
}
