using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Http;
using Xunit;

namespace Trefoil.Unit.Assertions.Http;

public class RequestBodyTests
{
    private static readonly PipeOptions Inline = new(readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline, pauseWriterThreshold: 0, useSynchronizationContext: false);

    [Fact]
    public void What_does_not_fit_takes_nothing_and_fits_once_there_is_room()
    {
        var budget = new MemoryShare(HttpLimits.DefaultBodyMemory);
        Assert.True(budget.TryTake(HttpLimits.DefaultBodyMemory - 10));
        Assert.False(budget.TryTake(11));
        Assert.True(budget.TryTake(10));

        budget.Return(HttpLimits.DefaultBodyMemory - 10);

        Assert.Equal(10, budget.Taken);
        Assert.True(budget.TryTake(11));
    }

    [Fact]
    public void A_buffer_that_the_heap_refuses_takes_nothing()
    {
        var budget = new MemoryShare(HttpLimits.DefaultBodyMemory);

        Assert.Null(budget.TryAllocate(1000, _ => throw new InsufficientMemoryException()));

        Assert.Equal(0, budget.Taken);
    }

    [Theory]
    [InlineData((long)BatchRoute.MaxBytes)]
    [InlineData(null)]
    public async Task A_body_takes_what_has_come_and_not_what_was_announced(long? announced)
    {
        var (budget, pipe) = (new MemoryShare(HttpLimits.DefaultBodyMemory), new Pipe(Inline));
        var exchange = Sending(pipe, announced, budget);
        var reading = exchange.BodyAsync(BatchRoute.MaxBytes, InvalidCodes.BodyTooLarge);
        Assert.Equal(0, budget.Taken);

        await pipe.Writer.WriteAsync(new byte[1500], TestContext.Current.CancellationToken);
        Assert.InRange(budget.Taken, 1500, 3000);
        await pipe.Writer.WriteAsync(new byte[100_000], TestContext.Current.CancellationToken);
        Assert.InRange(budget.Taken, 101_500, 203_000);
        await pipe.Writer.CompleteAsync();

        Assert.Equal(101_500, (await reading)!.Value.Length);
        exchange.End();
        Assert.Equal(0, budget.Taken);
    }

    [Fact]
    public async Task A_body_that_finds_no_room_while_it_comes_is_refused_and_gives_back_what_it_took()
    {
        var (budget, pipe) = (new MemoryShare(HttpLimits.DefaultBodyMemory), new Pipe(Inline));
        Assert.True(budget.TryTake(HttpLimits.DefaultBodyMemory - 2000));
        var exchange = Sending(pipe, 10_000, budget);
        using var answer = new MemoryStream();
        exchange.Context.Response.Body = answer;
        var reading = exchange.BodyAsync(BatchRoute.MaxBytes, InvalidCodes.BodyTooLarge);

        await pipe.Writer.WriteAsync(new byte[1000], TestContext.Current.CancellationToken);
        Assert.False(reading.IsCompleted);
        await pipe.Writer.WriteAsync(new byte[1000], TestContext.Current.CancellationToken);

        Assert.Null(await reading);
        Assert.Equal(503, exchange.Context.Response.StatusCode);
        Assert.Contains("max_body_memory", Encoding.UTF8.GetString(answer.ToArray()));
        exchange.End();
        Assert.Equal(HttpLimits.DefaultBodyMemory - 2000, budget.Taken);
    }

    [Theory]
    [InlineData(408, "request_too_slow")]
    [InlineData(413, "body_too_large")]
    [InlineData(400, "malformed_request")]
    [InlineData(431, "malformed_request")]
    public void What_the_server_below_refuses_keeps_its_status_unless_a_retry_may_help(int status, string code)
    {
        Assert.Equal(code, AssertionApi.ProblemOf(status, "no").Code);
        Assert.Equal(status switch { 431 => 400, 408 => 503, _ => status }, ProblemCodes.Of(code).Status);
    }

    /// <summary>A request whose body comes through a pipe; what reads it goes on inside the writer's call.</summary>
    private static Exchange Sending(Pipe pipe, long? announced, MemoryShare budget)
    {
        var context = new DefaultHttpContext();
        context.Features.Set<Microsoft.AspNetCore.Http.Features.IRequestBodyPipeFeature>(new Body(pipe.Reader));
        context.Request.ContentLength = announced;
        return new Exchange(context, new RequestTarget()) { Bodies = budget };
    }

    private sealed record Body(PipeReader Reader) : Microsoft.AspNetCore.Http.Features.IRequestBodyPipeFeature;
}
