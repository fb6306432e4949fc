using System.Runtime.InteropServices;

namespace Trefoil.Storage.Ordered;

/// <summary>Loads the native library that the RocksDB package puts beside the application.</summary>
internal static class RocksLibrary
{
    /// <summary>The runtime adds the platform's prefix and extension.</summary>
    public const string Import = "rocksdb";

    /// <summary>Loads the library; null when that worked, else why not and what to do.</summary>
    public static string? Load(string name = Import) =>
        NativeLibrary.TryLoad(name, typeof(RocksLibrary).Assembly, DllImportSearchPath.AssemblyDirectory, out _)
            ? null
            : $"The bundled library '{name}' cannot be loaded on {RuntimeInformation.RuntimeIdentifier}. It supports "
                + "Linux with glibc 2.34 or later and macOS (x64, arm64), and Windows (x64). "
                + "On these platforms, reinstall Trefoil.";
}
