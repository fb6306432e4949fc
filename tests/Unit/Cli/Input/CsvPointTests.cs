using System.Text;
using Xunit;

namespace Trefoil.Unit.Cli.Input;

/// <summary>CSV as <c>ts write --dry-run</c> converts it.</summary>
public sealed class CsvPointTests
{
    /// <summary>2024-02-01T00:00:00Z.</summary>
    private const string T = "1706745600000000000";

    [Theory]
    [InlineData("time,place,t\n2024-02-01T00:00:00Z,a b,1234.5")]
    [InlineData("sep=;\r\ntime;place;t\r\n01.02.2024;a b;1.234,5\r\n")]
    [InlineData("Readings, May\t\t\nDate:\t2024-05-01\n\nTime\t place \tt\t\n\t\t\n1706745600\t\"a b\"\t1,234.5\t\n")]
    [InlineData("# note\rdate|time|place|t\r1 Feb 2024|12:00 AM|a b|1 234,5\r# end")]
    [InlineData(",when,place,t\n0,\"Feb 1, 2024 01:00 +0100\",a b,1.2345e3")]
    [InlineData("time;place;t\n01/02/24 01:00;a b;1234,5", "--date-format dmy --timezone Europe/Berlin")]
    [InlineData("day,place,t,x\n45323,a b,1234.5,1", "--time-column day --date-format excel --ignore x")]
    [InlineData("time§place§t\n2024-02-01§\"a b\"§1234.5", "--delimiter §")]
    [InlineData("ts,place,t\n2024020100,a b,1234.5", "--date-format yyyyMMddHH")]
    [InlineData("name,tags,time,t\nroom,\"k=,place=a b\",1706745600000,1234.5")]
    [InlineData("#group,false,false,true,false,false,true,true,true\n#datatype,string,long,dateTime:RFC3339,dateTime:RFC3339,double,string,string,string\n"
        + "#default,_result,,,,,,room,\n,result,table,_start,_time,_value,_field,_measurement,place\n,,0,2020-01-01T00:00:00Z,2024-02-01T00:00:00Z,1234.5,t,,a b")]
    [InlineData("#constant measurement,room\n#timezone -0100\n#concat,tag,place,${x} b\n#datatype ignored,dateTime:02.01.2006 15h,\"double:,.\"\nx,at,t\na,31.01.2024 23h,\"1.234,5\"")]
    [InlineData("m|measurement,place|tag|a b,t|double,at|dateTime:number\nroom,,1234.5," + T)]
    public async Task Every_spelling_gives_the_same_point(string csv, string options = "") =>
        Assert.Equal($"room,place=a\\ b t=1234.5 {T}\n", await PointsAsync(csv, options));

    [Theory]
    [InlineData("time,t\n01/02/2024,1\n13/02/2024,2", "", $"room t=1 {T}\nroom t=2 1707782400000000000\n")]
    [InlineData("time,t\n02/01/2024,1\n02/13/2024,2", "", $"room t=1 {T}\nroom t=2 1707782400000000000\n")]
    [InlineData("time;a;b\n2024-02-01;1,234;0,5", "", $"room a=1.234,b=0.5 {T}\n")]
    [InlineData("time;a\n2024-02-01;1.234", "--decimal comma", $"room a=1234 {T}\n")]
    [InlineData("time,a,b,c,d,e\n2024-02-01T00:00:00.000000001Z,1.234,TRUE,NaN,9007199254740993,\"x\ny\"", "", "room a=1.234,b=true,d=9007199254740993i,e=\"x\ny\" 1706745600000000001\n")]
    [InlineData("time,id,n,s\n2024-02-01,007,5.0,5\" disk", "--measurement m --tag id --field n:integer", $"m,id=007 n=5i,s=\"5\\\" disk\" {T}\n")]
    [InlineData("sep=§\ntime§s\n2024-02-01§\"a§b\u001fc\"", "", $"room s=\"a§b\u001fc\" {T}\n")]
    [InlineData("name,time,a\nx,1,1\nname,time,b\ny,2,true", "", "x a=1 1\ny b=true 2\n")]
    [InlineData("_time,_field,_value\n2024-02-01,a,1\n2024-02-01,b,on", "", $"room a=1 {T}\nroom b=\"on\" {T}\n")]
    [InlineData("#datatype measurement,long,duration,field\nm,a,b,c\nx,1,1ms,2u\n\n#datatype measurement,boolean:ja:nein\nm,d\ny,nein", "", "x a=1i,b=1000000i,c=2u\ny d=false\n")]
    [InlineData("time,a,b\n2024-02-01,18446744073709551615,1230000000000000000000000", "",
        $"room a=18446744073709551615u,b=1.23e+24 {T}\n")]
    [InlineData("time,a,b\n2024-02-01,1,\n2024-02-01,1,2", "", $"room a=1 {T}\nroom a=1,b=2 {T}\n")]
    [InlineData("time,a\n2024-02-01,1\n2024-02-01,2", "--keep-last", $"room a=1 {T}\nroom a=2 {T}\n")]
    public async Task Types_and_spellings_come_from_the_whole_file(string csv, string options, string points) =>
        Assert.Equal(points, await PointsAsync(csv, options));

    [Theory]
    [InlineData("time,t\n01/02/2024,1", "line 2: '01/02/2024' in column 'time' can have the day or the month first: pass --date-format dmy")]
    [InlineData("time,t\n13/02/2024,1\n02/13/2024,1", "line 3: '02/13/2024' in column 'time' has the month first")]
    [InlineData("time,t\n01.02.24,1", "line 2: '01.02.24' in column 'time' has a year of two digits")]
    [InlineData("time,t\n45323,1", "line 2: '45323' in column 'time' is a number of unclear meaning: pass --precision")]
    [InlineData("time,t\n2024020100,1", "line 2: '2024020100' in column 'time' is a number of unclear meaning")]
    [InlineData("time;t\n2024-02-01;1\n2024-02-02;1.234", "line 3: '1.234' in column 't' can be 1.234 or 1234: pass --decimal")]
    [InlineData("time,t\n2024-02-01,\"1,234\"", "line 2: '1,234' in column 't' can be 1234 or 1.234: pass --decimal")]
    [InlineData("time;t\n2024-02-01;1.5\n2024-02-02;1,5", "line 3: '1,5' in column 't' has a decimal comma, but '1.5' on line 2")]
    [InlineData("time,t\n2024-02-01,1\n2024-02-02,warm", "line 3: 'warm' in column 't' is no number")]
    [InlineData("time,t\n2024-02-01,21 °C", "line 2: '21 °C' in column 't' is a number with a unit")]
    [InlineData("time,id,t\n2024-02-01,1,5\n2024-02-01,2,6", "line 3: the row has the time and tags of line 2")]
    [InlineData("_time,_field,_value\n2024-02-01,a,1\n2024-02-01,a,2", "line 3: the row has the time and tags")]
    [InlineData("#datatype measurement,long\nm,a\nx,1\nx,2", "line 4: the row has the time and tags of line 3")]
    [InlineData("name,time,a,b,v\nx,1,p,q,1\nname,time,b,a,v\nx,1,q,p,2", "line 4: the row has the time and tags")]
    [InlineData("time,,t\n2024-02-01,5,1", "line 2: '5' is in column 2, which has no name")]
    [InlineData("time,t,s\n2024-02-01,1,\"a\n2024-02-02,1,b\n", "line 2: the quotes of")]
    [InlineData("time,t,s\n2024-02-01,5\" disk,\"a\n2024-02-02,1,b\n", "line 2: the quotes of")]
    [InlineData("time,t,s\n\n2024-02-01,1,\"a\"b\"\n", "line 3: the quotes of")]
    [InlineData("time,t,t\n2024-02-01,1,2", "line 1: the column 't' is there twice")]
    [InlineData("2024-02-01,1\n2024-02-02,2", "line 1: it is read as CSV, but no row names the columns")]
    [InlineData("a,b\n1,2", "line 1: it is unclear which column has the time: pass --time-column")]
    [InlineData("time,sim\n2024-02-01,89490200001234567891", "line 2: '89490200001234567891' in column 'sim' has more")]
    [InlineData("time,n\n2024-02-01,0.5\n2024-02-02,9007199254740993", "line 3: '9007199254740993' in column 'n' has")]
    [InlineData("time,a,b\n2024-02-01,1,2\nTime,b,a\n2024-02-02,2,1", "line 3: this header differs from that on line 1")]
    public async Task An_ambiguous_file_stops_before_its_first_point(string csv, string message)
    {
        var run = await RunAsync(csv, "");

        Assert.Equal((1, ""), (run.Code, run.Output));
        Assert.Contains($"trefoil: f: {message}", run.Error, StringComparison.Ordinal);
    }

    /// <summary>The rows are more than one request, and more than are sorted in memory.</summary>
    [Fact]
    public async Task Rows_that_overwrite_far_earlier_ones_stop_it_before_its_first_point()
    {
        static string Rows(int meter, int count) =>
            string.Concat(Enumerable.Range(0, count).Select(second => $"{1_700_000_000 + second},{meter},5\n"));

        var run = await RunAsync("time,meter,kwh\n" + Rows(1, 100_000) + Rows(2, 10_000), "--field kwh");

        Assert.Equal((1, 0), (run.Code, run.Output.Length));
        Assert.Contains(
            "line 100002: the row has the time and tags of line 2, and would replace its values (10000 rows would do "
            + "that): pass --tag", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("dd/mm/yyyyHH")]
    [InlineData("dd/MM/yyyyhh")]
    public async Task A_date_pattern_that_would_misread_the_month_or_noon_is_refused(string pattern)
    {
        var run = await RunAsync("time,t\n01/02/202412,1", $"--date-format {pattern}");

        Assert.Equal((2, ""), (run.Code, run.Output));
        Assert.Contains("MM is the month", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Defaults_are_stated_and_bad_rows_are_refused_by_line()
    {
        var run = await RunAsync("time,s,t\n,,°C\n2024-02-01,\"a\r\nb\",1\n2024-02-30,c,2\n2024-02-02,c,2,3\nTotal,,3\n", "");

        Assert.Equal(
            """
            f:3: warning: column 's' is a field and no tag, because this cell has a tab or line break; pass --field s:string to confirm that
            f:3: warning: '2024-02-01' has no time zone and is read as UTC; --timezone sets another
            f: measurement room, columns time (time), s (string), t (float)
            f:2: '' in column 'time' is no time
            f:5: '2024-02-30' in column 'time' is no time
            f:6: the row has 4 cells, but the header 3
            f:7: 'Total' in column 'time' is no time
            1 point to store in trefoil, 4 refused

            """.ReplaceLineEndings("\n"),
            run.Error);
        var twice = await RunAsync("time,t\n2024-10-27 02:30,1", "--timezone Europe/Berlin");
        Assert.Contains("f:2: '2024-10-27 02:30' occurs twice in Europe/Berlin", twice.Error, StringComparison.Ordinal);
        var latin = await FileRun.OfAsync("ts write", Encoding.Latin1.GetBytes("time,s,t\n2024-02-01,Küche,1"), "--dry-run");
        Assert.Contains("line 2: the text is not UTF-8", latin.Error, StringComparison.Ordinal);
    }

    private static Task<FileRun> RunAsync(string csv, string options) =>
        FileRun.OfAsync("ts write", Encoding.UTF8.GetBytes(csv), $"--dry-run {options}");

    private static async Task<string> PointsAsync(string csv, string options)
    {
        var run = await RunAsync(csv, options);
        Assert.True(run.Code == 0, run.Error);
        return run.Output.Split('\n', 2)[1];
    }
}
