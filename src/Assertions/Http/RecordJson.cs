using System.Text.Json;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>Records as a feed tells of them. Names once published stay.</summary>
internal static class RecordJson
{
    /// <summary>The event of a record: what kind it is.</summary>
    public static string NameOf(Record record) => record switch
    {
        Record.Claim => "claim",
        Record.Signature => "signature",
        Record.Vote => "vote",
        Record.Retraction => "retraction",
        Record.LifecycleEvent => "lifecycle",
        Record.Learned => "model",
        _ => "redaction",
    };

    /// <summary>The members of a record.</summary>
    public static void WriteMembers(Utf8JsonWriter json, Record record, AssertionReader reader)
    {
        json.WriteString("id", record.Id.ToString());
        switch (record)
        {
            case Record.Claim claim:
                WriteTime(json, claim.Ingested);
                if (!claim.Body.IsEmpty && AssertionCodec.TryDecode(claim.Body, out var assertion) is null)
                {
                    json.WritePropertyName("assertion");
                    AssertionJson.Write(
                        json, claim.Id, assertion!, reader.SignatureOf(claim.Id, assertion!.Agent).Span);
                }

                break;
            case Record.Signature signature:
                json.WriteString("agent", signature.Agent.ToString());
                json.WriteString("signature", Convert.ToHexStringLower(signature.Bytes.Span));
                break;
            case Record.Vote vote:
                WriteAct(json, vote.At, vote.Agent);
                json.WriteNumber("value", Ppm.ToDecimal(vote.ValuePpm));
                break;
            case Record.Retraction retraction:
                WriteAct(json, retraction.At, retraction.Agent);
                break;
            case Record.LifecycleEvent step:
                WriteAct(json, step.At, step.By);
                json.WriteString("state", Lifecycles.NameOf(step.State));
                break;
            case Record.Redaction redaction:
                WriteTime(json, redaction.At);
                break;
            case Record.Learned model:
                WriteTime(json, model.At);
                json.WriteString("prefix", model.Prefix.Span);
                json.WriteNumber("version", model.Version);
                json.WriteBoolean("forgotten", model.Body.IsEmpty);
                break;
        }
    }

    private static void WriteAct(Utf8JsonWriter json, HybridTime at, AgentKey agent)
    {
        WriteTime(json, at);
        json.WriteString("agent", agent.ToString());
    }

    private static void WriteTime(Utf8JsonWriter json, HybridTime at) => json.WriteString("hlc", SessionToken.Write(at));
}
