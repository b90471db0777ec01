import { assertEquals, assertThrows } from "@std/assert";
import {
  grantedPath,
  WrongPath,
} from "../../../../../lib/connectors/shared/files/granted_path.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";

Deno.test("grantedPath() refuses what a private link leads to, before and after that exists", () =>
  inFolder(async (folder) => {
    const limits = { privatePaths: [`${folder}/missing`, `${folder}/keys`] };
    const refuses = (path: string) =>
      assertThrows(() => grantedPath(`${folder}/${path}`, limits), WrongPath);
    await Deno.symlink(`${folder}/first`, `${folder}/keys`, { type: "dir" });
    refuses("missing/key");
    refuses("first/key");
    for (const name of ["first", "second"]) {
      await Deno.mkdir(`${folder}/${name}`);
      await Deno.writeTextFile(`${folder}/${name}/key`, "");
    }
    refuses("first/key");
    const second = `${folder}/second/key`;
    assertEquals(grantedPath(second, limits), second);

    await Deno.remove(`${folder}/keys`);
    await Deno.symlink(`${folder}/second`, `${folder}/keys`, { type: "dir" });
    refuses("second/key");
  }));

Deno.test("grantedPath() resolves no missing private path for a file that exists", () =>
  inFolder(async (folder) => {
    const path = `${folder}/orders.jsonl`;
    await Deno.writeTextFile(path, "");
    using stack = new DisposableStack();
    const { realPathSync } = Deno;
    stack.defer(() => Deno.realPathSync = realPathSync);
    const resolved: unknown[] = [];
    Deno.realPathSync = (each) => {
      resolved.push(each);
      return realPathSync(each);
    };
    grantedPath(path, { privatePaths: [`${folder}/missing`] });
    assertEquals(resolved, [path]);
  }));
