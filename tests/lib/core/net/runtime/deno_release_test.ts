import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { pinnedDenoRelease } from "../../../../../lib/base/deno_releases.ts";
import { releaseWarning } from "../../../../../lib/core/net/runtime/deno_release.ts";

Deno.test("releaseWarning() is empty unless a release is known to be unfit", () => {
  for (
    const version of [
      pinnedDenoRelease,
      "2.9.4",
      "2.9.4+abc1234",
      "2.10.0",
      "3.0.0",
    ]
  ) {
    assertEquals(releaseWarning(version), undefined, version);
  }
});

Deno.test("releaseWarning() names the release, the reason and the solution", () => {
  assertEquals(
    releaseWarning("2.6.10"),
    "Deno 2.6.10 cannot be used with this package: it cannot serve grpc-js; use Deno 2.9.11",
  );
  for (const version of ["2.7.0", "2.9.3", "2.9.4-rc.1"]) {
    assertStringIncludes(
      releaseWarning(version) ?? "",
      "leaks memory",
      version,
    );
  }
});

/** The output of a process that checks these releases one after the other. */
async function written(...versions: string[]): Promise<string> {
  const url = new URL(
    "../../../../../lib/core/net/runtime/deno_release.ts",
    import.meta.url,
  )
    .href;
  const script = `
    import { warnAboutRelease } from "${url}";
    for (const version of ${
      JSON.stringify(versions)
    }) warnAboutRelease(version);
  `;
  const { stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", "--quiet", script],
    cwd: new URL("../../../../../", import.meta.url),
  }).output();
  return new TextDecoder().decode(stderr);
}

Deno.test("warnAboutRelease() warns once about an unfit release", async () => {
  const lines = (await written("2.9.11", "2.6.0", "2.6.0")).trim().split("\n");
  assertEquals(lines.length, 1);
  assert(lines[0]!.includes("WARN") && lines[0]!.includes("2.6.0"), lines[0]);
});

Deno.test("warnAboutRelease() says how to install the pinned release", async () => {
  const [, command = ""] = (await written("2.7.7")).split("npm install -g");
  assertStringIncludes(command, `deno@${pinnedDenoRelease}`);
});

Deno.test("warnAboutRelease() prints nothing for the pinned release", async () => {
  assertEquals(await written("2.9.11"), "");
});
