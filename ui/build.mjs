// Bundles the page into the directory given, by default artifacts/ui.
import { build } from "esbuild";
import { fileURLToPath } from "node:url";

const here = fileURLToPath(new URL(".", import.meta.url));
await build({
  absWorkingDir: here,
  entryPoints: [{ in: "src/main.tsx", out: "app" }, "src/index.html", "src/icon.svg"],
  loader: { ".html": "copy", ".svg": "copy" },
  outdir: process.argv[2] ?? "../artifacts/ui",
  bundle: true,
  minify: true,
  target: "es2022",
  logLevel: "warning",
});
