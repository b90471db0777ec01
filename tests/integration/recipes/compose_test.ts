/** The example of `docs/deploy/compose.yaml`, with processes on loopback in place of containers. */
import { assertEquals } from "@std/assert";
import { parse } from "yaml";
import { checkout, readSource } from "../../../lib/pack/package_files.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(
  natsMissing ?? postgresMissing,
  "the pipeline of compose.yaml writes rows, with the permissions of the Dockerfile",
  () =>
    inFolder(async (folder) => {
      await using nats = await NatsServer.start();
      await using postgres = await PostgresServer.start();
      const read = (name: string): string =>
        readSource(`docs/deploy/${name}`)
          .replaceAll("nats:4222", nats.address)
          .replaceAll("nats:8222", new URL(nats.monitoring).host)
          .replaceAll("postgres:5432", `127.0.0.1:${postgres.port}`)
          .replaceAll("--allow-net", "--allow-net=127.0.0.1")
          .replaceAll("=/data", `=${folder}/data`)
          .replaceAll("-f ticks.yaml", `-f ${folder}/ticks.yaml`);
      const { services, configs } = parse(read("compose.yaml"));
      await postgres.sql.unsafe(configs.tables.content);
      await Deno.writeTextFile(`${folder}/ticks.yaml`, read("ticks.yaml"));

      const [grpc, http] = freePorts(2);
      const shell = new Shell(checkout, {
        ...services.router.environment,
        PG_URL: postgres.url,
        CONVEYOR_DATA_DIR: `${folder}/data`,
        CONVEYOR_LISTEN_ADDR: `127.0.0.1:${grpc}`,
        CONVEYOR_HTTP_ADDR: `127.0.0.1:${http}`,
        CONVEYOR_ROUTER: `http://127.0.0.1:${grpc}`,
      });
      const command = JSON.parse(/^CMD (.+)$/m.exec(read("Dockerfile"))![1]!);
      await using _router = await shell.start(
        `deno ${command.join(" ")}`,
        "The router is ready",
      );
      const { code, stderr } = await shell.run(
        `deno ${services.pipeline.command}`,
      );
      assertEquals({ code, stderr }, { code: 0, stderr: "" });
      const first = () => postgres.sql`select label from ticks where n = 1`;
      await until(async () => (await first()).length > 0);
      assertEquals([...await first()], [{ label: "tick 1" }]);
      // Each `docker compose up` applies the pipeline again.
      await shell.output(`deno ${services.pipeline.command}`);
    }),
);
