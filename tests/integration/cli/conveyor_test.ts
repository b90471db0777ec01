/** The program `conveyor`, as `deno install -g` makes it from a checkout. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { v8Flags } from "../../../lib/cli/process/v8_flags.ts";
import { checkout } from "../../../lib/pack/package_files.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";

Deno.test("conveyor has the commands of ctl, the servers and completion, in any folder", () =>
  inFolder(async (folder) => {
    const shell = new Shell(folder);
    await shell.output(
      `cd ${checkout} && deno run -A lib/pack/deno.ts install --root ${folder}`,
    );
    assertMatch(await shell.output("conveyor"), /^ {2}serve .*^ {2}apply /ms);
    const refused = await shell.run("conveyor serve --node-id x");
    assertEquals(refused.code, 64);
    assertStringIncludes(refused.stderr, "must be an integer");
    assertEquals(
      await shell.output(`source <(conveyor completion bash)
        COMP_LINE='conveyor serve --listen-addr 127.0.0.1:0 --log-format ' COMP_POINT=99 _conveyor
        echo "\${COMPREPLY[@]}"`),
      "text json\n",
    );
    // A stand-in for Deno shows what the command passes to it.
    assertEquals(
      await shell.output(
        `printf '#!/bin/sh\\necho $DENO_NO_UPDATE_CHECK $DENO_V8_FLAGS' > bin/deno; chmod +x bin/deno
        unset DENO_NO_UPDATE_CHECK DENO_V8_FLAGS
        conveyor; conveyor serve; DENO_V8_FLAGS=--own conveyor sidecar`,
      ),
      `1 ${v8Flags()}\n1 ${v8Flags()}\n1 --own\n`,
    );
  }));
