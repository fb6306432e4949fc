using System.CommandLine;
using System.Text;
using Trefoil.Assertions.Model;
using Trefoil.Claims;
using Trefoil.Cli.Output;
using Trefoil.Security;

namespace Trefoil.Cli.Assert;

/// <summary>The file of an agent's private key, and signing JSON with it.</summary>
internal static class KeyFile
{
    private const int MaxFileChars = 4096;

    /// <summary>The option <c>--key</c>. A file that holds no key is a usage error.</summary>
    public static Option<SigningKey?> Option(string description) => new("--key")
    {
        Description = description,
        HelpName = "FILE",
        CustomParser = result =>
        {
            var key = Read(result.Tokens[0].Value, out var problem);
            if (key is null)
            {
                result.AddError($"--key: {problem}");
            }

            return key;
        },
    };

    /// <summary>Writes a new key to a new file, and prints its public key.</summary>
    public static async Task<CliFailure?> GenerateAsync(string path, TextWriter output)
    {
        if (Path.Exists(path))
        {
            return CliFailure.Usage($"assert keygen: {path} exists, and a replaced key is lost. Choose another file.");
        }

        var key = SigningKey.Generate();
        try
        {
            PrivateFile.Write(path, key.ToPem());
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return CliFailure.Failed($"assert keygen: '{path}' cannot be written: {error.Message}");
        }

        await output.WriteLineAsync(key.Agent);
        return null;
    }

    /// <summary>Signs a JSON claim, and sets this key as its agent if it has none.</summary>
    /// <remarks>With <paramref name="setAt"/> it becomes an update of that time.</remarks>
    /// <returns>The claim unchanged if it is invalid or names another agent; the node handles those cases.</returns>
    public static byte[] SignClaim(this SigningKey key, byte[] json, long? setAt = null)
    {
        var agent = AgentKey.Parse(key.Agent);
        if (AssertionJson.TryRead(json, out var posted) is not null
            || !(posted!.Assertion.Agent.IsAnonymous || posted.Assertion.Agent == agent))
        {
            return json;
        }

        var claim = posted.Assertion with { Agent = agent, SetAtMicros = setAt ?? posted.Assertion.SetAtMicros };
        var id = AssertionCodec.IdOf(AssertionCodec.Encode(claim));
        var members = Members.Parse(json).EnumerateObject()
            .Where(member => member.Name is not ("id" or "agent" or "setAt" or "signature"))
            .Select(member => $"\"{member.Name}\":{member.Value.GetRawText()}")
            .Concat(claim.SetAtMicros is { } time ? [$"\"setAt\":{time}"] : []);
        return Encoding.UTF8.GetBytes(
            $$"""{{{string.Join(',', members)}},"agent":"{{agent}}","signature":"{{key.Sign(id.ToArray())}}"}""");
    }

    private static SigningKey? Read(string path, out string problem)
    {
        var text = new char[MaxFileChars].AsSpan();
        try
        {
            using var bytes = File.OpenRead(path);
            using var file = new StreamReader(TextFile.Decode(bytes, allowsBinary: true));
            text = text[..file.ReadBlock(text)];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            problem = $"'{path}' cannot be read: {error.Message}";
            return null;
        }

        try
        {
            problem = "";
            return SigningKey.FromPem(text.ToString());
        }
        catch (ArgumentException error)
        {
            problem = $"{path} is {error.Message}";
            return null;
        }
    }
}
