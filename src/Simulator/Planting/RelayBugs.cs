using System.Text;
using System.Text.RegularExpressions;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Relay;
using Trefoil.Simulator.Nodes;
using Trefoil.Wire.Resp;

namespace Trefoil.Simulator.Planting;

/// <summary>Relay bugs.</summary>
internal static class RelayBugs
{
    /// <summary>A relay takes a link that just ends for one that was handed back, and resends what may have run.</summary>
    internal sealed class ResendsUnknown : Sabotage
    {
        public override Func<byte[], byte[]> Relayed(SimulatedNode node, byte[] preamble)
        {
            if (Preamble.Parse(preamble)?.Keep is not { Token: var token })
            {
                return base.Relayed(node, preamble);
            }

            var checkpoints = new CheckpointReader(token);
            return bytes =>
            {
                checkpoints.Take(bytes);
                if (bytes.Length > 0 || checkpoints.Last is not { Kind: CheckpointKind.Movable, Answered: > 0 } last)
                {
                    return bytes;
                }

                using var forged = new RespWriter();
                (last with { Kind = CheckpointKind.Final, ScriptBytes = -1 }).Write(forged, token);
                return forged.Written.ToArray();
            };
        }
    }

    /// <summary>A replica forgets its receipts, and takes "no receipt" for "has not run".</summary>
    internal sealed class RunsTwice : KeyBugs.CopyBug
    {
        protected override void Taken(SimulatedNode node, byte[] record) =>
            node.Keys.Storage.Log.Notes.Receipts.Forget(0);
    }

    /// <summary>A replica keeps only the replies of writes, and answers the reads before them from its keys.</summary>
    internal sealed class RepeatsReads : KeyBugs.CopyBug
    {
        private static readonly Regex Counter =
            new(@"(?<=\$7\r\n)\d{7}", RegexOptions.None, Regex.InfiniteMatchTimeout);

        protected override void Taken(SimulatedNode node, byte[] record)
        {
            var effect = new EffectReader(record);
            var isFirst = RecordNote.IsOn(record) && RecordNote.Of(record)[0] == (byte)NoteKind.Answered;
            if (!isFirst || !effect.Next() || effect.Kind != EffectKind.SetInteger)
            {
                return;
            }

            var entry = node.Keys.Store.Table(effect.Slot).Look(effect.Key, 0);
            var value = entry.Exists ? Encoding.Latin1.GetString(entry.Text(new byte[IntegerText.MaxLength])) : "";
            var receipt = Receipt.Read(RecordNote.Of(record));
            var replies = Counter.Replace(Encoding.Latin1.GetString(receipt.Replies), value);
            if (replies.Length == receipt.Replies.Length)
            {
                var log = node.Keys.Storage.Log;
                log.Notes.Receipts.Add(log.LastLsn, receipt with { Replies = Encoding.Latin1.GetBytes(replies) });
            }
        }
    }
}
