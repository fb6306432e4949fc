using System.CommandLine;
using System.Security.Cryptography;
using System.Text;
using Trefoil.Assertions.Model;
using Trefoil.Cli.Output;
using Trefoil.Security;

namespace Trefoil.Cli.Assert;

/// <summary>An agent's Ed25519 private key. Its file is PKCS #8 in PEM, as OpenSSL writes it.</summary>
internal sealed class SigningKey
{
    private const string Label = "PRIVATE KEY";
    private const int MaxFileChars = 4096;

    /// <summary>The DER encoding up to the seed (RFC 8410, section 7).</summary>
    private static readonly byte[] Prefix = Convert.FromHexString("302e020100300506032b657004220420");

    private readonly byte[] _seed;

    private SigningKey(byte[] seed) => (_seed, Agent) = (seed, Ed25519.PublicKeyOf(seed));

    public AgentKey Agent { get; }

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

        var key = new SigningKey(RandomNumberGenerator.GetBytes(Ed25519.SeedSize));
        try
        {
            PrivateFile.Write(path, PemEncoding.WriteString(Label, [.. Prefix, .. key._seed]) + "\n");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return CliFailure.Failed($"assert keygen: '{path}' cannot be written: {error.Message}");
        }

        await output.WriteLineAsync(key.Agent.ToString());
        return null;
    }

    /// <summary>The signature in hex.</summary>
    public string Sign(byte[] message) => Convert.ToHexStringLower(Ed25519.Sign(_seed, message));

    /// <summary>Signs a JSON claim, and sets this key as its agent if it has none.</summary>
    /// <returns>The claim unchanged if it is invalid or names another agent; the node handles those cases.</returns>
    public byte[] SignClaim(byte[] json)
    {
        if (AssertionJson.TryRead(json, out var posted) is not null
            || !(posted!.Assertion.Agent.IsAnonymous || posted.Assertion.Agent == Agent))
        {
            return json;
        }

        var claim = posted.Assertion with { Agent = Agent };
        var id = AssertionCodec.IdOf(AssertionCodec.Encode(claim));
        var members = Members.Parse(json).EnumerateObject()
            .Where(member => member.Name is not ("id" or "agent" or "signature"))
            .Select(member => $"\"{member.Name}\":{member.Value.GetRawText()}");
        return Encoding.UTF8.GetBytes(
            $$"""{{{string.Join(',', members)}},"agent":"{{Agent}}","signature":"{{Sign(id.ToArray())}}"}""");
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

        problem = $"{path} is not an unencrypted Ed25519 private key in PEM. Make one with `trefoil assert keygen FILE`.";
        var der = PemEncoding.TryFind(text, out var pem) ? Convert.FromBase64String(text[pem.Base64Data].ToString()) : [];
        return der.Length == Prefix.Length + Ed25519.SeedSize && der.AsSpan().StartsWith(Prefix)
            ? new SigningKey(der[Prefix.Length..])
            : null;
    }
}
