namespace Trefoil.Security;

/// <summary>.NET looks for certificates below the home directory, and TLS throws if the user has none.</summary>
/// <remarks>That is so for systemd's dynamic users, and for any user id that is not in /etc/passwd.</remarks>
internal static class HomeVariable
{
    public static void Ensure()
    {
        if (OperatingSystem.IsLinux() && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("HOME")))
        {
            var home = Environment.GetFolderPath(
                Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);
            Environment.SetEnvironmentVariable("HOME", home.Length > 0 ? home : "/");
        }
    }
}
