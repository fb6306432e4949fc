// Bundles the page into artifacts/ui. A file that did not change keeps its time, so that .NET does not compile again.
import { build } from "esbuild";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";

const { outputFiles } = await build({
  absWorkingDir: fileURLToPath(new URL(".", import.meta.url)),
  entryPoints: [{ in: "src/main.tsx", out: "app" }, "src/index.html", "src/icon.svg"],
  loader: { ".html": "copy", ".svg": "copy" },
  outdir: "../artifacts/ui",
  banner: { js: "/* With Preact (c) 2015-present Jason Miller and uPlot (c) 2022 Leon Sorokin, both MIT. */" },
  bundle: true,
  minify: true,
  target: "es2022",
  write: false,
});
for (const { path, contents } of outputFiles) {
  mkdirSync(dirname(path), { recursive: true });
  if (!existsSync(path) || !readFileSync(path).equals(contents)) writeFileSync(path, contents);
}
