using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>Writes, deletions, retention, the migration and crashes inside flushes, in a random order. The points must
/// be those of a model, and the maintained sums those of the points.</summary>
public sealed class RandomStoreTests
{
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Points_and_sums_stay_right()
    {
        for (var seed = 0; seed < (Soak.IsOn ? 3000 : 150); seed++)
        {
            using var run = new Run(new Prng((ulong)seed));
            var failure = Record.Exception(run.Play);
            Assert.True(failure is null, $"seed {seed}, after {string.Join(' ', run.Steps)}: {failure}");
        }
    }

    private sealed class Run(Prng random) : IDisposable
    {
        private const long StartMs = 1_700_000_000_000;
        private const int Span = 60;
        private const string Db = SeriesWorld.Database;

        private static readonly ShardPlacement Placement = new(new ShardingStrategy.BySeries(), 2);

        private readonly SeriesWorld _world = new() { SealMs = StartMs };
        private readonly PointModel _model = new();
        private readonly SeriesHistory _history = new(random, Span);
        private readonly long _unitNs = 3L << (36 + random.Below(15));
        private long _nowMs = StartMs;
        private long _expiredNs = long.MinValue;

        public List<string> Steps { get; } = [];

        private TimeSeriesStore Store => _world.Store;

        public void Play()
        {
            _world.Host.MayMigrate = random.Chance(0.4);
            _world.Host.MayInlineVersions = random.Chance(0.4);
            _world.Options = SeriesWorld.Small with
            {
                KeepsPlacement = true,
                ColdAfterNs = random.Chance(0.5) ? 0 : long.MaxValue,
                SealBatchBytes = 1 + random.Below(200),
            };
            _world.Start();
            Change(new StoreChange.CreateDatabase(Db));
            Action[] steps =
            [
                Write, Write, Write, Write, Write, Write, Delete, Flush, Flush, Flush, Interrupt, Restart, Retain, Advance,
                Check, Check, Export,
            ];
            while (Steps.Count < 80)
            {
                var step = steps[random.Below(steps.Length)];
                Steps.Add(step.Method.Name);
                step();
            }

            _world.Host.MayMigrate = true;
            _world.Cool();
            Check();
            Assert.Equal(0, _world.KeysBetween("B"u8.ToArray(), "C"u8.ToArray()));
        }

        public void Dispose() => _world.Dispose();

        private HybridTime Now() => SeriesWorld.At(_nowMs += 1 + random.Below(8000));

        private long TimeOf(long step) =>
            step is long.MinValue or long.MaxValue ? step : (StartMs * 1_000_000) + ((step - Span) * _unitNs);

        private void Change(StoreChange change)
        {
            Assert.IsNotType<ChangeResult.Refused>(Store.Stage(change, Now()));
            Store.Commit();
        }

        private void Apply(Operation operation)
        {
            _model.Apply(operation);
            if (operation is Operation.Write write)
            {
                Store.Stage(Db, "", _world.Batch(write.Points), Now());
                Store.Commit();
                return;
            }

            Change(SeriesWorld.ChangeOf(operation));
        }

        private void Write()
        {
            if (_history.Next(8) is Operation.Write write)
            {
                var parts = write.Points.Select(point => point.Split(' '));
                Apply(new Operation.Write([.. parts.Select(part => $"{part[0]} {part[1]} {TimeOf(long.Parse(part[2]))}")]));
            }
        }

        private void Delete()
        {
            var name = random.Chance(0.7) ? "n" : "m";
            if (random.Chance(0.9))
            {
                Apply(_history.Range<Operation>((from, to) =>
                    random.Chance(0.3) ? new Operation.Drop(name) : new Operation.Delete(name, TimeOf(from), TimeOf(to))));
                return;
            }

            _model.Apply(new Operation.DropDatabase());
            Change(new StoreChange.DropDatabase(Db));
            Change(new StoreChange.CreateDatabase(Db));
        }

        private void Flush() => (_world.Sealing is null ? (Action)_world.BeginSeal : _world.RunSeal)();

        /// <summary>The machine stops when only the first batches of a flush are on its disk.</summary>
        private void Interrupt()
        {
            if (_world.Sealing is null)
            {
                _world.BeginSeal();
            }

            var batches = random.Below(1 << random.Below(6));
            _world.Ordered.FlushesByItself = () => batches-- > 0 ? true : throw new IOException("power failure");
            Assert.True(Record.Exception(() => _world.Sealing?.Run()) is null or IOException { Message: "power failure" });
            _world.Ordered.FlushesByItself = null;
            _world.Crash(random, CrashMode.KeepAll);
            _world.Start();
        }

        private void Restart() => _world.Restart(cleanly: random.Chance(0.5));

        private void Retain()
        {
            var durationNs = random.Chance(0.3) ? 0 : RetentionPolicy.HourNs + ((Span - random.Below(30)) * _unitNs);
            Change(new StoreChange.AlterPolicy(Db, "autogen", durationNs, RetentionPolicy.HourNs, null, false));
            Store.Expire(Now());
            Store.Commit();
            _expiredNs = Math.Max(_expiredNs, Store.Find(Db, "", out _)!.CutoffNs);
        }

        private void Advance()
        {
            _world.Host.MayMigrate |= random.Chance(0.3);
            _world.Host.MayInlineVersions |= random.Chance(0.3);
            Assert.Null(random.Chance(0.5) ? Store.Place(Placement, Now()) : null);
            Store.Commit();
        }

        /// <summary>A backup skips a part by the store's sum, so that must be the sum of the records.</summary>
        private void Export()
        {
            var request = new ExportRequest(random.Chance(0.5) ? Store.Placement : null, 0, long.MinValue, long.MaxValue, null);
            var (record, exported) = (new SeriesRecord(), default(DigestSum));
            foreach (var (bytes, _) in ShardExport.Read(Store, request, CancellationToken.None).Records)
            {
                Assert.True(record.TryRead(bytes));
                exported.Add(record.Sum());
            }

            var sum = ExportSums.Of(Store, request, CancellationToken.None).Between(request.FromNs, request.ToNs);
            Assert.Equal((exported.Digest, exported.Count), (sum.Digest, sum.Count));
        }

        private void Check()
        {
            using var reader = Store.Read();
            var (from, to) = _history.Range((first, last) => (Math.Max(_expiredNs, TimeOf(first)), TimeOf(last)));
            Assert.Equal(_model.Show(_expiredNs), SeriesWorld.Show(reader, _expiredNs));
            Assert.Equal(_model.Show(from, to), SeriesWorld.Show(reader, from, to, descending: random.Chance(0.5)));

            var (shard, cancel) = (random.Below(2), TestContext.Current.CancellationToken);
            var through = random.Chance(0.5) ? ulong.MaxValue : SeriesWorld.At(_nowMs - random.Below(60_000)).Packed;
            using var points = Store.ReadShard(shard);
            var windows = points.DigestTimes(SumCell.WindowBits, long.MinValue, long.MaxValue, through, cancel);
            Assert.Equal(windows, _world.Digest(shard, through));
            using var view = Store.ViewSums(random.Chance(0.3) ? null : shard, cancel);
            Assert.Equal(
                windows.Values.Aggregate(0ul, (sum, window) => sum + window),
                DigestSum.Of(view.Sums(new(shard, SumPage.Bits, through, cancel)).Values).Digest);
            var (firstNs, lastNs) = TimeBounds.Around(TimeOf(Span - random.Below(20)), SumCell.WindowBits);
            Assert.Equal(
                points.DigestTimes(SumCell.SliceBits, firstNs, lastNs, through, cancel),
                Store.DigestSlices(shard, firstNs, through, cancel));
        }
    }
}
