using System.Text;
using Trefoil.Sharding.Routing;
using Trefoil.Simulator.Clients;
using Trefoil.TimeSeries.Model;

namespace Trefoil.Simulator;

/// <summary>A point with one field, whose type the client has drawn. Its number is unique, and gives its time.</summary>
internal sealed record TypedPoint(long Number, string Database, string Measurement, bool IsFloat, TimeSpan Began)
{
    public const string Field = "v";

    private const int Hosts = 3;

    public long TimeNs => TimeOf(Number);

    public static long TimeOf(long number) => (Simulation.WallClockStart * 1_000_000) + number;

    public int ShardIn(ShardPlacement placement) => PointValues.Of(ToBatch(), version: 0, placement)[0].Cell.Shard;

    public override string ToString() => $"point {Number} ({(IsFloat ? "float" : "integer")}) of {Database}.{Measurement}";

    public PointBatch ToBatch()
    {
        var (batch, host) = (new PointBatch(), $"h{Number % Hosts}");
        batch.Begin(Encoding.UTF8.GetBytes($"{Measurement},host={host}"));
        batch.Series.Begin(Encoding.UTF8.GetBytes(Measurement));
        batch.Series.Tag("host"u8, Encoding.UTF8.GetBytes(host));
        batch.Series.Complete();
        if (IsFloat)
        {
            batch.Float(Encoding.UTF8.GetBytes(Field), Number);
        }
        else
        {
            batch.Integer(Encoding.UTF8.GetBytes(Field), Number);
        }

        batch.End(TimeNs);
        return batch;
    }
}
