/** A settings file can be saved in each form that a pipeline file can have. */
import { assertEquals, assertRejects } from "@std/assert";
import { Buffer } from "node:buffer";
import { ConveyorError } from "../../../lib/base/errors.ts";
import { configured } from "../../../lib/cli/command.ts";
import type {
  Configuration,
  PlacedValues,
} from "../../../lib/cli/configuration.ts";
import { serverSettings } from "../../../lib/cli/server_settings.ts";
import type { Setting } from "../../../lib/cli/setting.ts";
import { sidecarSettings } from "../../../lib/cli/sidecar_settings.ts";

async function read(
  bytes: Uint8Array,
  settings: readonly Setting[] = serverSettings,
  flags: PlacedValues = new Map(),
): Promise<Configuration> {
  const file = await Deno.makeTempFile();
  try {
    await Deno.writeFile(file, bytes);
    return await configured(settings, { file, flags });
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

Deno.test("a value in Windows-1252 is refused", async () => {
  await assertRejects(
    () => read(Buffer.from(text, "latin1")),
    ConveyorError,
    `${key}": must be valid UTF-8 text, found "/srv/B\ufffdro". Save the file as UTF-8`,
  );
});

Deno.test("Windows-1252 does no harm in a comment, or in a value that a flag overrides", async () => {
  const inComment = Buffer.from(text.replace("Büro", "a # Büro"), "latin1");
  assertEquals((await read(inComment)).text(key), "/srv/a");
  const flags = new Map([[key, { value: "/b", place: "--data-dir" }]]);
  const config = await read(Buffer.from(text, "latin1"), serverSettings, flags);
  assertEquals(config.text(key), "/b");
});

Deno.test("a valid file can name a folder with the replacement character", async () => {
  const config = await read(Buffer.from(text.replace("Bü", "B\ufffd")));
  assertEquals(config.text(key), "/srv/B\ufffdro");
});
