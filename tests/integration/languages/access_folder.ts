/** The examples beyond loopback, with the folder `access/services`. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  Machines,
  machinesMissing,
  startQuiet,
} from "../../fixtures/net/machines.ts";
import type { LanguageProject } from "../../fixtures/services/language_project.ts";
import { until } from "../../fixtures/time/until.ts";

export function accessFolderStep(
  t: Deno.TestContext,
  project: LanguageProject,
): Promise<boolean> {
  return t.step({
    name:
      "beyond loopback, a service admits the operator, and no other service",
    ignore: machinesMissing !== undefined,
    fn: () => admitsOnlyOperator(project),
  });
}

async function admitsOnlyOperator(
  { folder, language }: LanguageProject,
): Promise<void> {
  await using machines = await Machines.start();
  const [own, host] = [await machines.add(9), await machines.add(5)];
  await own.output(`conveyor access init
    cp -r access/services ../10.0.0.5/access
    ln -s ${folder}/* ../10.0.0.5`);
  const job = await startQuiet(
    host,
    `env PATH="${language.bin}:$PATH" ${
      language.command("lookup")
    } 10.0.0.5:50062`,
  );
  await until(async () => (await host.listeners()).length > 0, 200).catch(
    () => {
      throw new Error(job.output());
    },
  );
  const check = "conveyor check-service https://10.0.0.5:50062";
  assertStringIncludes(
    await own.output(`${check} --timeout-ms 60000`),
    "lookup",
  );
  const asService = await own.run(
    `${check} --tls-server-name conveyor-service --tls-ca access/services/ca.pem \
    --tls-cert access/services/cert.pem --tls-key access/services/key.pem --timeout-ms 3000`,
  );
  assertEquals(asService.code, 69, asService.stdout);
}
