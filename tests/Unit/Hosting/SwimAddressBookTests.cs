using System.Net;
using System.Net.Sockets;
using Trefoil.Hosting.Gossip;
using Trefoil.Primitives;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Hosting;

public sealed class SwimAddressBookTests
{
    [Fact]
    public async Task A_name_is_known_some_time_after_it_was_first_asked_for()
    {
        var book = new SwimAddressBook(AddressFamily.InterNetwork, new FakeClock());
        var name = new HostPort("localhost", 7);

        Assert.Null(book.Find(name));
        await Eventually.True("an address", () => book.Find(name) is not null, TimeSpan.FromSeconds(20));
        Assert.Equal(new IPEndPoint(IPAddress.Loopback, 7), book.Find(name));
    }
}
