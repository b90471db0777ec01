/**
 * Goal: the page's webhooks are answered before their commit, and only a misfit becomes a dead letter. Method: they
 * arrive while the REST catalog is down, for more attempts than a failing record would get.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { blocksOf } from "../../fixtures/manual/page_blocks.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { icebergMissing } from "../../fixtures/servers/iceberg.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import {
  seaweedMissing,
  SeaweedServer,
} from "../../fixtures/servers/seaweedfs.ts";
import { isListening } from "../../fixtures/servers/server_program.ts";
import { icebergPage, IcebergProject } from "./project.ts";

const maxAttempts = 2;

testOrSkip(
  icebergMissing ?? seaweedMissing ?? natsMissing,
  "webhooks behind a buffer outlast outages of the catalog",
  async () => {
    await using server = await SeaweedServer.start();
    let isDown = true;
    await using gateway = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen: () => {} },
      (request) => {
        if (isDown) return new Response("The catalog is down", { status: 503 });
        const url = new URL(request.url);
        url.port = `${server.catalogPort}`;
        return fetch(url, request);
      },
    );
    await using nats = await NatsServer.start();
    await using project = await IcebergProject.create();
    project.useCatalog(server, gateway.addr.port);
    const sink = await project.startSink();
    await using router = await HostedRouter.start();
    const port = freePort();
    await router.apply(
      blocksOf(icebergPage, "yaml").find((text) =>
        text.startsWith("id: hooks")
      )!
        .replace("127.0.0.1:4222", nats.address)
        .replace("http://127.0.0.1:8222", nats.monitoring)
        .replace("127.0.0.1:50062", project.sinkAddress)
        .replace(":8080", `:${port}`)
        .replace("linger: 30s", "linger: 200ms")
        .replace("retry: {", `retry: { max_attempts: ${maxAttempts},`),
    );
    await until(() => isListening(port));

    const failures = () => sink.output().split("Cannot append").length;
    const stage = async () => (await router.stage("hooks", "lake"))!;
    const sendInOutage = async (...bodies: string[]) => {
      isDown = true;
      const before = failures();
      for (const body of bodies) {
        const answer = await project.shell.output(
          `curl -sS --noproxy '*' -d '${body}' 127.0.0.1:${port}`,
        );
        assertEquals(JSON.parse(answer), { accepted: 1 });
      }
      await until(() => failures() > before + 2 * maxAttempts, {
        progress: failures,
      });
      assertEquals((await stage()).recordsDeadLettered, 0n);
      isDown = false;
      await until(async () => (await nats.state("hooks")).messages === 0);
    };
    // The first outage began before the sink's start.
    await sendInOutage('{"id":5}');
    await sendInOutage(
      '{"id":6,"total":0.001}',
      '{"id":9007199254740993,"total":0.10}',
    );

    assertEquals(
      await project.query(
        "select id::text, total::text from lake order by _row",
      ),
      [["5", null], ["9007199254740993", "0.10"]],
    );
    assertEquals((await stage()).recordsDeadLettered, 1n);
    assertStringIncludes(
      (await router.ctl("letters", "list", "-o", "json")).stdout,
      'The field \\"total\\" must be a number that fits decimal(18, 2), but is 0.001',
    );
  },
);
