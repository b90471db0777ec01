import { assertEquals } from "@std/assert";
import { Database } from "../../../../lib/connectors/sqlite/database.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

Deno.test("a commit asks macOS to flush the cache of the drive", () =>
  inFolder(async (folder) => {
    const database = new Database(`${folder}/a.db`, {}, "create");
    try {
      const [row] = await database.write(() =>
        database.all<{ fullfsync: bigint }>("pragma fullfsync")
      );
      assertEquals(row?.fullfsync, 1n);
    } finally {
      database.close();
    }
  }));
