/** The dead letters of two teams on each router, and what a limited operator can do to them. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import { numbers } from "../../fixtures/routers/router_setup.ts";
import { as, type MixedCluster, type TokenName } from "./mixed_cluster.ts";

/** Each id names a pipeline whose sink refuses all records, and its source. */
export const ownPipeline = "shop-refunds", foreignPipeline = "pay-salaries";

/** Gives each router one dead letter of each team. */
export async function makeLetters({ urls }: MixedCluster): Promise<void> {
  for (const [at, url] of urls.entries()) {
    for (const id of [ownPipeline, foreignPipeline]) {
      await using source = await SourceClient.connect(url, id, as("producer"));
      await source.push(numbers(1, at + 1));
    }
  }
}

async function listed(
  cluster: MixedCluster,
  token: TokenName,
  url: string,
  pipelineId: string,
): Promise<string[]> {
  const words = `letters list --pipeline ${pipelineId}`;
  const { code, stdout, stderr } = await cluster.ctl(token, url, words);
  assertEquals(code, 0, stderr);
  return stdout.trim().split("\n").slice(1);
}

/** Runs the commands that name no pipeline, or the wrong one. Fails if one shows or changes a foreign dead letter. */
export async function checkForeignLetters(
  cluster: MixedCluster,
  url: string,
): Promise<void> {
  const before = await listed(cluster, "admin", url, foreignPipeline);
  assertEquals(before.length, 3);
  const ids = before.map((row) => row.split(" ")[0]!);
  const commands = ["letters", "letters list"];
  for (const id of ids) commands.push(`letters get ${id}`);
  for (const change of ["replay", "discard"]) {
    const selected = `letters ${change} ${ids.join(" ")}`;
    commands.push(selected, `${selected} --pipeline ${ownPipeline}`);
  }
  commands.push("letters replay --all");
  for (const words of commands) {
    const { stdout, stderr } = await cluster.ctl("oncall", url, words);
    assert(!/pay-/.test(stdout + stderr), `${words}: ${stdout}${stderr}`);
  }
  // A replay would have raised the attempts, which each row has.
  assertEquals(await listed(cluster, "admin", url, foreignPipeline), before);
  assertEquals((await listed(cluster, "oncall", url, ownPipeline)).length, 3);
}

/** An old router would ignore the patterns, so the command must say what to do. */
export async function checkAsksForPipeline(
  cluster: MixedCluster,
  url: string,
): Promise<void> {
  const { code, stderr } = await cluster.ctl("oncall", url, "letters list");
  assert(code !== 0);
  assertMatch(stderr, /until all routers are updated: name a pipeline/);
}

export async function checkListsOwnLetters(
  cluster: MixedCluster,
  url: string,
): Promise<void> {
  const { stdout, stderr } = await cluster.ctl("oncall", url, "letters list");
  assertEquals(stderr, "");
  assertEquals(stdout.match(/ shop-refunds /g)?.length, 3, stdout);
}
