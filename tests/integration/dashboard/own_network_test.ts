/** Goal: the login works at the default ports, and with TLS from another machine. Method: chromium in a network namespace. */
import { assertEquals, assertMatch } from "@std/assert";
import { root } from "../../fixtures/manual/manual_blocks.ts";
import {
  denoRun,
  type Machine,
  Machines,
  machinesMissing,
} from "../../fixtures/net/machines.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { browserMissing } from "../../fixtures/routers/browser.ts";

const pipeline = `id: pay
enabled: true
stages: [{ id: in, source: pay }, { id: out, connector: log }]
edges: [in -> out]
`;

/** Returns the lines of the visit, which must have paused the pipeline. */
async function visit(own: Machine, words: string, flags = "") {
  own.write("pay.yaml", pipeline);
  await own.output(`conveyor apply -f pay.yaml ${flags}`);
  const said = await own.output(
    `${denoRun} ${root}tests/fixtures/routers/browser_visit.ts ${words}`,
  );
  assertMatch(
    await own.output(`conveyor get pay ${flags}`),
    /^(?!.*enabled: true).*id: pay/s,
  );
  return said.trim().split("\n");
}

testOrSkip(
  browserMissing ?? machinesMissing,
  "the bare command logs in at the default ports",
  async () => {
    await using machines = await Machines.start();
    const own = await machines.add(1);
    await own.start("conveyor serve", "The router is ready");
    assertEquals(
      await visit(own, "http://127.0.0.1:9464/ 'conveyor dashboard'"),
      [
        "advised: conveyor dashboard --router http://127.0.0.1:50051",
        "link: http://127.0.0.1:9464/login?",
        "secure: false",
        "faults: 0",
      ],
    );
  },
);

testOrSkip(
  browserMissing ?? machinesMissing,
  "the page's command logs in over TLS from another machine",
  async () => {
    await using machines = await Machines.start();
    const [router, own] = [await machines.add(1), await machines.add(9)];
    await own.output("conveyor access init --host 10.0.0.1");
    const files = "../10.0.0.9/access/routers";
    await router.start(
      `conveyor serve --listen-addr 0.0.0.0:6001 --http-addr 0.0.0.0:6002 \
      --tokens-file ${files}/tokens --node-token-file ${files}/token \
      --tls-cert ${files}/cert.pem --tls-key ${files}/key.pem --tls-ca ${files}/ca.pem`,
      "The router is ready",
    );
    const flags = "--router https://10.0.0.1:6001";
    assertEquals(await visit(own, "https://10.0.0.1:6002/", flags), [
      `advised: conveyor dashboard ${flags}`,
      "link: https://10.0.0.1:6002/login?",
      "secure: true",
      "faults: 0",
    ]);
  },
);
