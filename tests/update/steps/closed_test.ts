/**
 * Goal: after the changelog's step, Prometheus and a browser reach the HTTP port of a router with TLS, also after a renewal.
 * Method: a router with the manual's flags for tokens and TLS, in a network namespace, and a client in another.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { root } from "../../fixtures/manual/manual_blocks.ts";
import {
  denoRun,
  Machines,
  machinesMissing,
} from "../../fixtures/net/machines.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";

testOrSkip(
  machinesMissing,
  "the HTTP port has the router's certificate",
  async () => {
    await using machines = await Machines.start();
    const [router, own] = [await machines.add(1), await machines.add(9)];
    await own.output("conveyor access init --host 10.0.0.1");
    const files = "../10.0.0.9/access/routers";
    const job = await router.start(
      `conveyor serve --tokens-file ${files}/tokens --node-token-file ${files}/token \
      --tls-cert ${files}/cert.pem --tls-key ${files}/key.pem --tls-ca ${files}/ca.pem`,
      "The router is ready",
    );
    const visit = (link: string) =>
      own.run(
        `${denoRun} --cert access/operator/ca.pem ${root}tests/fixtures/net/dashboard_visit.ts ${link}`,
      );
    const link = await own.output(
      "conveyor dashboard --router https://10.0.0.1:50051",
    );
    assertMatch(link, /^https:\/\/10\.0\.0\.1:9464\/login/);
    const { stdout, stderr } = await visit(`'${link.trim()}'`);
    assertEquals(stdout.trim().split("\n"), [
      "plain: no answer",
      "metrics: 200",
      "cookie: Secure",
      "page: 200",
      "logout: 200",
      "page: 401",
    ], stderr);

    await own.output("conveyor access renew --host 10.0.0.1,renewed.test");
    const names = `deno eval 'import { connect } from "node:tls";
    const socket = connect({ host: "10.0.0.1", port: 9464, rejectUnauthorized: false }, () => {
      console.log(socket.getPeerCertificate().subjectaltname); Deno.exit(); })'`;
    await until(async () =>
      (await own.run(names)).stdout.includes("renewed.test")
    );
    assertEquals((await job.end("SIGTERM")).code, 0);
  },
);
