import { assertEquals } from "@std/assert";
import { streamName } from "../../../../lib/connectors/file/stream_path.ts";

Deno.test("streamName() shows no login and no query, also of a wrong URL", () => {
  const names = {
    "-": "standard input",
    "/dev/fd/63": "/dev/fd/63",
    "HTTPS://ann:pw@files.test/a.csv?sig=1#top": "https://files.test/a.csv",
    "https://ann:p/w@files.test/a.csv": "https://…",
  };
  for (const [path, name] of Object.entries(names)) {
    assertEquals(streamName(path), name);
  }
});
