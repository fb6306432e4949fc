using Trefoil.TimeSeries.Blocks;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Blocks;

public class ColumnBufferTests
{
    [Theory]
    [InlineData(3)]
    [InlineData(StoredBlock.MaxRows)]
    [InlineData((2 * StoredBlock.MaxRows) + 1)]
    public void Buffers_keep_their_values_while_they_grow_into_the_arrays_that_others_gave_back(int count)
    {
        ColumnBuffer[] buffers = [new(), new(), new()];
        for (var round = 0; round < 2; round++)
        {
            for (var time = count - 1; time >= 0; time--)
            {
                for (var i = 0; i < buffers.Length; i++)
                {
                    buffers[i].Add(time + i, (ulong)(time * (i + round)));
                }
            }

            Array.ForEach(buffers, buffer => buffer.Sort());
            for (var i = 0; i < buffers.Length; i++)
            {
                var times = Enumerable.Range(0, count);
                Assert.Equal(times.Select(time => (long)time + i), buffers[i].Times.ToArray());
                Assert.Equal(times.Select(time => (ulong)(time * (i + round))), buffers[i].Values.ToArray());
                buffers[i].Release();
                buffers[i].Release();
                Assert.Equal(0, buffers[i].Count);
            }
        }
    }
}
