/** A settings file can be saved in each form that a pipeline file can have. */
import { assertEquals, assertRejects } from "@std/assert";
import { Buffer } from "node:buffer";
import { ConveyorError } from "../../../../lib/base/errors.ts";
import { configured } from "../../../../lib/cli/process/run_server.ts";
import type { Configuration } from "../../../../lib/cli/settings/configuration.ts";
import { serverSettings } from "../../../../lib/cli/settings/server_settings.ts";
import type { Setting } from "../../../../lib/cli/settings/setting.ts";
import { sidecarSettings } from "../../../../lib/cli/settings/sidecar_settings.ts";

async function read(
  bytes: Uint8Array,
  settings: readonly Setting[] = serverSettings,
): Promise<Configuration> {
  const file = await Deno.makeTempFile();
  try {
    await Deno.writeFile(file, bytes);
    return await configured(settings, { file, flags: new Map() });
  } finally {
    await Deno.remove(file);
  }
}

const key = "cluster.data_dir";
const text = "# Für uns\ncluster:\n  data_dir: /srv/Büro\n";
const forms: Record<string, (text: string) => Uint8Array> = {
  "UTF-8": (text) => Buffer.from(text),
  "UTF-8 with a mark": (text) => Buffer.from(`\ufeff${text}`),
  "UTF-16LE": (text) => Buffer.from(`\ufeff${text}`, "utf16le"),
  "UTF-16BE": (text) => Buffer.from(`\ufeff${text}`, "utf16le").swap16(),
};

Deno.test("routers and sidecars read settings in each encoding, with each line end", async () => {
  for (const [name, save] of Object.entries(forms)) {
    for (const end of ["\n", "\r\n", "\r"]) {
      const router = await read(save(text.replaceAll("\n", end)));
      assertEquals(router.text(key), "/srv/Büro", name);
      const lines = ["# Für uns", "log:", "  format: json", ""];
      const sidecar = await read(save(lines.join(end)), sidecarSettings);
      assertEquals(sidecar.text("log.format"), "json", name);
    }
  }
});

Deno.test("a file in Windows-1252 is refused", async () => {
  await assertRejects(
    () => read(Buffer.from(text, "latin1")),
    ConveyorError,
    "It is not valid UTF-8 text. Save the file as UTF-8",
  );
});

Deno.test("an error names a no-break space", async () => {
  for (const odd of ["\u00a0 data_dir: ", "  data_dir:\u00a0"]) {
    await assertRejects(
      () => read(Buffer.from(text.replace("  data_dir: ", odd))),
      ConveyorError,
      "Line 3 has a no-break space",
    );
  }
});

Deno.test("a valid file can name a folder with the replacement character", async () => {
  const config = await read(Buffer.from(text.replace("Bü", "B\ufffd")));
  assertEquals(config.text(key), "/srv/B\ufffdro");
});
