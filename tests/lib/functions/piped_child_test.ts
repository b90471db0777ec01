import { assert, assertEquals, assertThrows } from "@std/assert";
import { readVariable, thisSystem } from "../../../lib/base/platform.ts";
import { childVariables, type System } from "../../../lib/base/systems.ts";
import {
  type PipedChild,
  pipedChild,
} from "../../../lib/functions/piped_child.ts";
import { watchProgram } from "../../../lib/functions/sandbox_bundle.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";

const env = {
  ...childVariables(thisSystem, readVariable),
  DENO_NO_UPDATE_CHECK: "1",
  NO_COLOR: "1",
};

function start(code: string, system: System, ...flags: string[]): PipedChild {
  const program = `data:text/javascript,${encodeURIComponent(code)}`;
  const args = ["run", "--quiet", "--no-config", ...flags, program];
  return pipedChild(Deno.execPath(), { args, env }, system);
}

async function end(child: PipedChild): Promise<void> {
  child.kill("SIGKILL");
  await Promise.all([child.status, child.stdin.abort(), child.stdout.cancel()]);
}

async function printedBy(child: PipedChild): Promise<string> {
  await child.stdin.close();
  const printed = await new Response(child.stderr).text();
  await Promise.all([child.status, child.stdout.cancel()]);
  return printed;
}

Deno.test("the sandbox refuses to start with all permissions", async () => {
  const printed = await printedBy(start(watchProgram, thisSystem, "-A"));
  assert(printed.includes("Error: the sandbox was started with all"), printed);
});

for (const system of new Set<System>(["windows", thisSystem])) {
  Deno.test(`a child for ${system} passes bytes, and inherits no permission and no variable`, async () => {
    Deno.env.set("HIDDEN", "1");
    const child = start(
      `console.error(Deno.permissions.querySync({ name: "read" }).state, Deno.env.has("HIDDEN"));
      await Deno.stdin.readable.pipeTo(Deno.stdout.writable);
      Deno.exit(7);`,
      system,
      "--allow-env=HIDDEN",
    );
    Deno.env.delete("HIDDEN");
    const sent = Uint8Array.from({ length: 200_000 }, (_, at) => at % 251);
    const output = child.stdout.getReader({ mode: "byob" });
    const [{ value }, printed, { code }] = await Promise.all([
      output.read(new Uint8Array(sent.length), { min: sent.length }),
      new Response(child.stderr).text(),
      child.status,
      ReadableStream.from([sent]).pipeTo(child.stdin),
    ]);
    assertEquals([value, printed, code], [sent, "prompt false\n", 7]);
    assert((await output.read(new Uint8Array(4), { min: 4 })).done);
  });

  Deno.test(`a child for ${system} without flags has no permission`, async () => {
    const code =
      'console.error(Deno.permissions.querySync({ name: "net" }).state)';
    assertEquals(await printedBy(start(code, system)), "prompt\n");
  });

  Deno.test(`a missing program for ${system} is NotFound`, () => {
    assertThrows(
      () => pipedChild(`${Deno.execPath()}-missing`, { args: [], env }, system),
      Deno.errors.NotFound,
    );
  });
}

testOrSkip(
  thisSystem === "windows" ? undefined : "it needs the pipes of Windows",
  "files can be used while many children are silent",
  async () => {
    const children = Array.from(
      { length: 4 * navigator.hardwareConcurrency },
      () => pipedChild("cmd", { args: ["/q", "/k"], env: Deno.env.toObject() }),
    );
    const printed = children.map(({ stderr }) => new Response(stderr).text());
    for (const _ of children) assert((await Deno.stat(".")).isDirectory);
    await Promise.all([...children.map(end), ...printed]);
  },
);
