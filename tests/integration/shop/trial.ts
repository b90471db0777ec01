/** What happens to a running shop: faults, a rush of orders, and a time without orders. */
import { assertEquals, assertLess } from "@std/assert";
import { pause } from "../../../lib/base/pause.ts";
import type { Random } from "../../../lib/base/random.ts";
import { creditTtlMs } from "../../../lib/core/limits.ts";
import type { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { until } from "../../fixtures/time/until.ts";
import { below } from "../../fixtures/wire/mutations.ts";
import { type Customers, noteBytes } from "./customers.ts";
import { parts, type ShopProcesses } from "./processes.ts";

export interface Trial {
  readonly shop: ShopProcesses;
  readonly customers: Customers;
  readonly database: PostgresServer;
}

const programs = ["web", "services"] as const;

/** An outage lasts until requests have failed, so a push that ignores its timeout cannot pass. */
function faultsOf(
  { shop, customers, database }: Trial,
): Map<string, () => Promise<void>> {
  const refusal = () => {
    const before = customers.refusals;
    return until(() => customers.refusals > before);
  };
  const faults = new Map<string, () => Promise<void>>();
  for (const part of parts) {
    for (const signal of ["SIGTERM", "SIGKILL"] as const) {
      faults.set(`${signal} for ${part}`, async () => {
        await shop.stop(part, signal);
        if (part !== "web") await refusal();
        await shop.start(part);
      });
    }
  }
  for (const program of programs) {
    faults.set(`a new token for ${program}`, async () => {
      await Promise.all([
        shop.prints(program, /token/),
        shop.revokeToken(program),
      ]);
      await Promise.all([
        program === "services" && shop.prints(program, /Service registered/),
        shop.createToken(program),
      ]);
    });
  }
  faults.set("SIGTERM for web, while the services are frozen", async () => {
    shop.signal("services", "SIGSTOP");
    await refusal();
    const before = customers.refusals;
    await shop.stop("web", "SIGTERM");
    // Each of at most eight connections has an answer on its way, and one open request.
    assertLess(customers.refusals - before, 17, "web took new requests");
    shop.signal("services", "SIGCONT");
    await shop.start("web");
  });
  faults.set("the database refuses orders", async () => {
    await database.sql`alter table orders rename to away`;
    await refusal();
    await database.sql`alter table away rename to orders`;
  });
  return faults;
}

/** Causes each fault once, in a random order. */
export async function causeFaults(trial: Trial, random: Random): Promise<void> {
  const left = [...faultsOf(trial)];
  while (left.length > 0) {
    const [name, fault] = left.splice(below(left.length, random), 1)[0]!;
    try {
      await trial.customers.during(fault);
      await trial.customers.check(trial.database.sql);
    } catch (cause) {
      throw new Error(`The shop failed after this fault: ${name}`, { cause });
    }
  }
}

/** Neither stored nor abandoned orders stay in the memory of a program. */
export async function checkMemory({ shop, customers }: Trial): Promise<void> {
  const orders = 800;
  const rush = (atOnce: number) =>
    Promise.all(Array.from({ length: atOnce }, async () => {
      for (let sent = 0; sent < orders; sent += atOnce) await customers.order();
    }));
  const usedBytes = () => Promise.all(programs.map((it) => shop.usedBytes(it)));
  const staysLevel = async (atOnce: number) => {
    // The first rush compiles code, and opens connections.
    await rush(atOnce);
    const before = await usedBytes();
    await rush(atOnce);
    for (const [at, bytes] of (await usedBytes()).entries()) {
      const growth = bytes - before[at]!;
      const text = `${programs[at]} grew by ${growth} bytes`;
      assertLess(growth, orders * noteBytes / 3, text);
    }
  };
  await staysLevel(20);
  await shop.stop("router", "SIGKILL");
  await staysLevel(200);
  await shop.start("router");
  await until(async () => await customers.order() === 200);
}

/** No order fails when credit expires under a trickle of orders, or after a time without orders. */
export async function outlastTimers(
  { customers }: Trial,
  silenceMs: number,
): Promise<void> {
  const endMs = performance.now() + 1.1 * creditTtlMs;
  while (performance.now() < endMs) {
    assertEquals(await customers.order(), 200, "in a trickle");
    await pause(100);
  }
  await pause(silenceMs);
  assertEquals(await customers.order(), 200, "after the silence");
}
