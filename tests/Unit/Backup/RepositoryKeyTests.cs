using System.Text;
using Trefoil.Backup;
using Trefoil.Backup.Repository;
using Xunit;

namespace Trefoil.Unit.Backup;

public sealed class RepositoryKeyTests : IDisposable
{
    private const string Half = "00112233445566778899aabbccddeeFF", Digits = Half + Half;

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData(Digits, "us-ascii")]
    [InlineData(Digits + "\n", "us-ascii")]
    [InlineData($" {Digits}\r\n\r\n", "utf-8")]
    [InlineData(Digits + "\r\n", "utf-16")]
    public void A_key_is_read_as_editors_and_shells_save_it(string text, string encoding)
    {
        File.WriteAllText(_file, text, Encoding.GetEncoding(encoding));

        Assert.Equal(Convert.FromHexString(Digits), RepositoryKey.Read(_file).Bytes.ToArray());
    }

    [Theory]
    [InlineData("\n", "is empty")]
    [InlineData(Half, "has 32 digits")]
    [InlineData(Digits + "0", "has 65 digits")]
    [InlineData("0x" + Digits, "not a hexadecimal digit")]
    [InlineData($"{Digits}\n{Digits}\n", "several lines")]
    public void Anything_else_is_refused_and_not_shown(string text, string expected)
    {
        File.WriteAllText(_file, text);

        AssertRefused(_file, expected);
    }

    [Fact]
    public void A_wrong_path_is_named_unless_it_may_be_the_key()
    {
        AssertRefused(_file + "-none", $"'{_file}-none' does not exist");
        AssertRefused("", "does not exist");
        AssertRefused(Path.GetTempPath(), "is a directory");
        AssertRefused(Digits, "not the key");
    }

    private static void AssertRefused(string path, string expected)
    {
        var failure = Assert.Throws<BackupFailure>(() => RepositoryKey.Read(path));
        Assert.True(failure.IsMisconfigured);
        Assert.Contains(expected, failure.Message);
        Assert.DoesNotContain("112233", failure.Message);
    }
}
