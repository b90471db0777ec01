import { assertEquals } from "@std/assert";
import { Configuration } from "../../../../lib/cli/settings/configuration.ts";
import { CredentialFiles } from "../../../../lib/cli/process/credential_files.ts";
import { serverSettings } from "../../../../lib/cli/settings/server_settings.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

Deno.test("CredentialFiles renews a changed file once it is stable, and outlives a missing one", () =>
  inFolder(async (folder) => {
    const [key, path] = ["access.tokens_file", `${folder}/tokens`];
    const values = new Map([[key, { value: path, place: "--tokens-file" }]]);
    const config = new Configuration(serverSettings, [values]);
    using files = new CredentialFiles(config, () => Deno.readTextFile(path));
    await Deno.writeTextFile(path, "first");
    await files.readFirst(key);
    const renewed: unknown[] = [];
    const check = (isForced = false) =>
      files.check(
        ({ tokens, tokensUnread }) =>
          renewed.push(tokens ?? tokensUnread?.includes(path)),
        isForced,
      );
    for (
      const text of ["first", "first", "", "sec", "second", "second", "second"]
    ) {
      await Deno.writeTextFile(path, text);
      await check();
    }
    await Deno.remove(path);
    await check(true);
    await Deno.writeTextFile(path, "third");
    await check(true);
    assertEquals(renewed, ["second", true, "third"]);
  }));

Deno.test("CredentialFiles revokes tokens while the node token is missing", () =>
  inFolder(async (folder) => {
    const keys = ["access.tokens_file", "access.node_token_file"] as const;
    const pathOf = (key: string) => `${folder}/${key}`;
    const config = new Configuration(serverSettings, [
      new Map(keys.map((key) => [key, { value: pathOf(key), place: key }])),
    ]);
    using files = new CredentialFiles(
      config,
      (key) => Deno.readTextFile(pathOf(key)),
    );
    for (const key of keys) {
      await Deno.writeTextFile(pathOf(key), "first");
      await files.readFirst(key);
    }
    await Deno.writeTextFile(pathOf(keys[0]), "");
    await Deno.remove(pathOf(keys[1]));
    const renewed: unknown[] = [];
    await files.check((renewal) => renewed.push(renewal), true);
    assertEquals(renewed, [{ tokens: "" }]);
  }));
