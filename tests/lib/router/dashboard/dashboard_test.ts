import { assert, assertEquals, assertMatch } from "@std/assert";
import { RouterServer } from "@conveyor/grpc";
import { tailsMax } from "../../../../lib/router/handlers/admin/tail_handler.ts";
import { streamsMax } from "../../../../lib/router/dashboard/live_streams.ts";
import { shownBytes } from "../../../../lib/router/dashboard/cluster_letters.ts";
import { pageDigest } from "../../../../lib/router/dashboard/generate.ts";
import { pageFilesDigest } from "../../../../lib/router/dashboard/page_files.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";
import { ownerHeaders } from "../../../fixtures/routers/dashboard_login.ts";

Deno.test("page_files.ts is current", async () => {
  assertEquals(pageFilesDigest, await pageDigest(), "run: deno task page");
});

Deno.test("shownBytes() cuts text between characters, and shows other bytes in hex", () => {
  const text = new TextEncoder().encode("€".repeat(2_000));
  assertEquals(shownBytes(text), `${"€".repeat(1_365)}… (6000 bytes in all)`);
  assertEquals(shownBytes(Uint8Array.of(0xff, 1)), "hex: ff 01");
});

Deno.test("Dashboard refuses foreign origins and bad input, and does not delay the stop", () =>
  inFolder(async (dataDir) => {
    await using router = new RouterServer({
      grpcAddr: "127.0.0.1:0",
      httpAddr: "127.0.0.1:0",
      dataDir,
    });
    const url = `http://${(await router.start()).http}`;
    const login = await ownerHeaders(router.url);
    /** The status, and the first part of the body. */
    const ask = async (path: string, init?: RequestInit): Promise<string> => {
      const { status, body } = await fetch(url + path, {
        ...init,
        headers: { ...login, ...init?.headers },
      });
      for await (const part of body!) {
        return `${status} ${new TextDecoder().decode(part)}`;
      }
      return `${status}`;
    };
    const replay = (search: string, origin: string) =>
      ask(`/api/replay?${search}`, {
        method: "POST",
        headers: origin ? { origin } : {},
      });
    for (const origin of ["", "null", "http://127.0.0.1:1"]) {
      assertMatch(await replay("pipeline=p", origin), /^403 The Origin header/);
    }
    assertMatch(await ask("/api/replay?pipeline=p"), /^404/);
    assertMatch(await replay("pipeline=p", url), /^200 {.*"settled":0/);
    assertMatch(await replay("", url), /^400 .*must name a pipeline/);
    assertMatch(await replay("pipeline=p&node=x", url), /^400 .*node.*"x"/);
    assertMatch(await replay("pipeline=p&node=9", url), /Router 9 failed/);
    assertMatch(
      await ask("/api/live?view=pipeline&pipeline=p"),
      /There is no pipeline/,
    );
    assertMatch(
      await ask("/api/live?view=source&partition=-1"),
      /must be a whole number/,
    );
    const records = "/api/records?pipeline=q&stage=in";
    assertMatch(await ask(records), /there is no pipeline/);
    assertMatch(
      await ask("/api/pause?pipeline=q", {
        method: "POST",
        headers: { origin: url },
      }),
      /^404/,
    );
    await router.apply(
      "{ id: q, enabled: true, stages: [{ id: in, source: a }, { id: out, sink: b }], edges: [in -> out] }",
    );
    // A closed stream frees its place.
    for (let n = 0; n <= tailsMax; n++) {
      assertMatch(await ask(records), /"error":""/);
    }
    for (let n = 0; n < streamsMax; n++) {
      assertMatch(await ask("/api/live?view=other"), /^200 .*must be pipeline/);
    }
    const { headers, body } = await fetch(`${url}/api/live`);
    assert(
      headers.get("content-security-policy")!.startsWith("default-src 'none'"),
    );
    await router.close();
    await body!.cancel();
  }));
