/**
 * Defines the acceptance test of a connector: each situation of each role, with one server and one
 * router. Arguments choose situations by name: `deno task test FILE -- "sink outage"`.
 */
import { assertEquals } from "@std/assert";
import { AdminClient } from "../../../clients/admin_client.ts";
import { connectorNamed } from "../../../lib/connector/builtin/connectors.ts";
import type { Role } from "../../../lib/connector/contract.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { faultSituations } from "./fault_situations.ts";
import { sinkSituations } from "./sink_situations.ts";
import { sourceSituations } from "./source_situations.ts";
import type { Subject } from "./subject.ts";
import { tableSituations } from "./table_situations.ts";
import { Trial } from "./trial.ts";

interface Step<Server> {
  readonly role: Role;
  readonly name: string;
  readonly exempt: object | undefined;
  readonly run: (trial: Trial, server: Server) => Promise<void>;
}

export function accept<Server = undefined>(subject: Subject<Server>): void {
  const { connector, variant, missing } = subject;
  for (const role of variant ? [] : ["source", "sink"] as const) {
    assertEquals(
      role in subject,
      role in connectorNamed(connector)!,
      `the ${role} of "${connector}" needs a subject`,
    );
  }
  testOrSkip(
    missing,
    `acceptance of ${connector} ${variant ?? ""}`.trim(),
    async (t) => {
      await using server = await subject.start?.();
      await using router = await HostedRouter.start({ port: freePort() });
      await using admin = await AdminClient.connect(router.url);
      for (const { role, name, exempt = {}, run } of stepsOf(subject)) {
        const title = `${role} ${name}`;
        if (
          Deno.args.length > 0 &&
          !Deno.args.some((text) => title.includes(text))
        ) continue;
        const reason = Reflect.get(exempt, name);
        await t.step({
          name: reason ? `${title} (cannot apply: ${reason})` : title,
          ignore: Boolean(reason),
          fn: async () => {
            await using trial = new Trial(connector, role, router, admin);
            await trial.run(() => run(trial, server as Server));
          },
        });
      }
    },
  );
}

function* stepsOf<Server>(
  { source, sink, faults, table }: Subject<Server>,
): Generator<Step<Server>> {
  for (
    const [name, situation] of source ? Object.entries(sourceSituations) : []
  ) {
    yield {
      role: "source",
      name,
      exempt: source!.exempt,
      run: (trial, server) =>
        situation(trial, async (plan) => {
          const origin = await source!.open(trial, server, plan);
          if (origin.rowsIn) trial.receiver.rowsIn = origin.rowsIn;
          return origin;
        }),
    };
  }
  yield* sinkSteps(sink, sinkSituations);
  yield* sinkSteps(faults, faultSituations);
  yield* sinkSteps(table, tableSituations);
}

function sinkSteps<Server, Target>(
  sink: {
    readonly exempt?: object;
    open(trial: Trial, server: Server): Target | Promise<Target>;
  } | undefined,
  situations: Record<string, (trial: Trial, target: Target) => Promise<void>>,
): Step<Server>[] {
  if (!sink) return [];
  return Object.entries(situations).map(([name, situation]) => ({
    role: "sink",
    name,
    exempt: sink.exempt,
    run: async (trial, server) =>
      await situation(trial, await sink.open(trial, server)),
  }));
}
