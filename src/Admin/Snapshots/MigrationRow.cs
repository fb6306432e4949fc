using System.Globalization;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;
using Trefoil.Wire.Resp;

namespace Trefoil.Admin.Snapshots;

/// <summary>One migration from CLUSTER GETSLOTMIGRATIONS. Fields that a server omits are 0 or "".</summary>
/// <remarks><c>Name</c> is 40 hex digits, <c>Source</c> and <c>Target</c> are node ids, and <c>Created</c> is in Unix
/// seconds. <c>IsExport</c> marks a row reported by the source side, and <c>Phase</c> is that side's current step.
/// <c>State</c> ends as success, failed or cancelled; any other value means running. <c>Message</c> explains a failure
/// or restart. <c>Attempt</c> starts at 1 and rises with each failover of either side; <c>SlotsCopied</c> and
/// <c>BytesSent</c> cover the current attempt. <c>LongestPauseMs</c> is the longest time that the slots were
/// unavailable. <c>IsClean</c> means that no leftover data remains.</remarks>
internal sealed record MigrationRow(
    string Name, bool IsExport, IReadOnlyList<SlotRange> Ranges, string Source, string Target, string State, string Message, long Created,
    long Attempt, long SlotsCopied, long BytesSent, string Phase, long LongestPauseMs, bool IsClean)
{
    public int SlotCount => SlotRanges.Count(Ranges);

    public bool Succeeded => State == "success";

    public bool IsRunning => State is not ("success" or "failed" or "cancelled" or "canceled");

    /// <summary>Parses a whole reply; null for an error, as from a server that lacks the command.</summary>
    public static IReadOnlyList<MigrationRow>? ReadAll(RespReply reply) => reply.Items is { } rows ? [.. rows.Select(Read)] : null;

    private static MigrationRow Read(RespReply row)
    {
        var items = row.Items ?? [];
        var fields = new Dictionary<string, RespReply>(StringComparer.Ordinal);
        for (var i = 0; i + 1 < items.Count; i += 2)
        {
            fields[items[i].Text ?? ""] = items[i + 1];
        }

        string Text(string name) => fields.GetValueOrDefault(name)?.Text ?? "";
        long Number(string name) => long.TryParse(Text(name), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : 0;
        return new MigrationRow(
            Text("name"), !string.Equals(Text("operation"), "IMPORT", StringComparison.OrdinalIgnoreCase),
            SlotRanges.Normal(Text("slot_ranges").Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(SlotRanges.ReadOne).OfType<SlotRange>()),
            Text("source_node"), Text("target_node"), Text("state"), Text("message"), Number("create_time"),
            Number("attempt"), Number("slots_copied"), Number("bytes_sent"), Text("phase"), Number("longest_pause_ms"), Text("clean") != "0");
    }
}
