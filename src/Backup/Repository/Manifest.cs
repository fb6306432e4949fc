using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Trefoil.Backup.Models;

namespace Trefoil.Backup.Repository;

/// <summary>Describes one backup, and is written after everything that it names.</summary>
/// <remarks>
/// Stored as <c>{"checksum":"…","manifest":{"format":1,…}}</c>, where the checksum is the BLAKE3 hash of the bytes of
/// the inner object. Every later format keeps these three members. <see cref="BackupSummary"/> explains the others.
/// </remarks>
internal sealed record Manifest(
    int Format, string Id, string ClusterName, string ClusterId, long BeginMs, long EndMs, long FirstSegment,
    IReadOnlyList<ManifestModel> Models)
{
    public const int CurrentFormat = 1;

    /// <summary>Higher than that of every backup that was complete when this one began. 0 up to release 0.5.</summary>
    public long Order { get; init; }

    /// <summary>The highest id of those backups. It tells whether one without an order came before or after.</summary>
    public string? After { get; init; }

    /// <summary>That of the cluster when the backup began. Null up to release 0.5.</summary>
    public Lineage? Lineage { get; init; }

    public static Manifest Decode(byte[] stored, string where)
    {
        try
        {
            using var json = JsonDocument.Parse(stored);
            var body = json.RootElement.GetProperty("manifest");
            if (!json.RootElement.GetProperty("checksum").ValueEquals(Envelope.HashOf(JsonMarshal.GetRawUtf8Value(body))))
            {
                throw Faults.Damaged(where, "its checksum does not match");
            }

            var manifest = body.GetProperty("format").GetInt32() is var format and not CurrentFormat
                ? throw Faults.Newer(where, format)
                : body.Deserialize(RepositoryJson.Default.Manifest)!;
            return manifest.IsValid() ? manifest : throw new JsonException();
        }
        catch (Exception error)
            when (error is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw Faults.Damaged(where, "it is not a whole manifest");
        }
    }

    /// <summary>Puts the checksum around the inner object.</summary>
    public static byte[] Frame(byte[] body) =>
        [.. Encoding.UTF8.GetBytes($"{{\"checksum\":\"{Envelope.HashOf(body)}\",\"manifest\":"), .. body, .. "}\n"u8];

    public byte[] Encode() => Frame(JsonSerializer.SerializeToUtf8Bytes(this, RepositoryJson.Default.Manifest));

    public IEnumerable<string> Chunks() => Models.SelectMany(model => model.Chunks()).Distinct();

    /// <summary>The size in the store of each chunk, by its hash; null where it was not recorded.</summary>
    public Dictionary<string, long?> ChunkSizes() => Models.SelectMany(model => model.Parts)
        .SelectMany(part => part.Chunks.Select((hash, index) => KeyValuePair.Create(hash, part.Sizes?[index])))
        .DistinctBy(chunk => chunk.Key).ToDictionary();

    public BackupSummary Summary() => new(
        Id, ClusterName, ClusterId, BeginMs, EndMs, FirstSegment,
        [.. Models.Select(model => new ModelSummary(
            model.Name, model.Parts.Sum(part => part.Items), model.Parts.Sum(part => part.Bytes)))],
        Chunks().Count())
    {
        Order = Order,
        After = After,
        Lineage = Lineage,
    };

    private bool IsValid() => Layout.IsClusterId(ClusterId) && FirstSegment > 0
        && Models.All(model => model is not null && model.Parts.All(part => part is { IsValid: true }))
        && Chunks().All(Layout.IsHash);
}

/// <summary>The parts are in the ordinal order of their names.</summary>
internal sealed record ManifestModel(string Name, IReadOnlyList<ManifestPart> Parts)
{
    public IEnumerable<string> Chunks() => Parts.SelectMany(part => part.Chunks);
}

/// <summary>A part's <see cref="Records"/> are those of its chunks, then those of its tail.</summary>
/// <param name="Name">Given by the model.</param>
/// <param name="Items">How many keys, claims or points it holds.</param>
/// <param name="Bytes">The size of its records.</param>
/// <param name="Note">Given by the model.</param>
/// <param name="Chunks">The hashes of their uncompressed content, which are keyed in an encrypted repository.</param>
/// <param name="Tail">A rest that is too small to be worth an object.</param>
internal sealed record ManifestPart(
    string Name, long Items, long Bytes, byte[] Note, IReadOnlyList<string> Chunks, byte[] Tail)
{
    /// <summary>The size in the store of each chunk. Null up to release 0.5.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<long>? Sizes { get; init; }

    /// <summary>What each chunk has. Null for a model that does not say, and up to release 0.5.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<IReadOnlyList<NameRange>>? Contents { get; init; }

    [JsonIgnore]
    public bool IsValid =>
        (Sizes?.Count ?? Chunks.Count) == Chunks.Count && (Contents?.Count ?? Chunks.Count) == Chunks.Count;
}

/// <summary>The measurements of one database, or the subjects, that a chunk has, in the order of their UTF-8
/// bytes.</summary>
/// <param name="Database">Empty for subjects.</param>
/// <param name="First">The lowest name. An empty subject stands for records without one.</param>
/// <param name="Last">The highest name.</param>
internal sealed record NameRange(string Database, string First, string Last);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(Manifest))]
[JsonSerializable(typeof(SegmentHeader))]
internal sealed partial class RepositoryJson : JsonSerializerContext;
