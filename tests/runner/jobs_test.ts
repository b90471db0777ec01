/** Checks `tests/jobs.txt` against the tree and the planted faults. */
import { assert, assertEquals, assertThrows } from "@std/assert";
import { builtins } from "../../lib/connectors/connectors.ts";
import { lastRelease } from "../fixtures/releases/released_source.ts";
import { mutants } from "../mutants/mutants.ts";
import { jobOfFeature } from "./features.ts";
import { type Job, parseJobs, readJobs } from "./job_list.ts";
import { queueSeconds } from "./lanes.ts";
import { neededServers } from "./needed_servers.ts";
import { gateOf, jobsOf } from "./selection.ts";
import {
  allTestFiles,
  jobOfFile,
  jobsNamed,
  testsOfFeature,
  testsOfRouter,
  withCommands,
} from "./test_files.ts";

const jobs = readJobs();
const files = allTestFiles();
const quick = jobs.filter(({ tier }) => tier === "quick");

const namesOf = (jobs: readonly Job[]) => jobs.map(({ name }) => name);

Deno.test("each test file has a job that runs it, with its servers", () => {
  const runnable = withCommands(jobs);
  for (const file of files) {
    const job = jobOfFile(runnable, file);
    assert(job?.command?.includes(file), `${file} needs a job`);
    const missing = neededServers(file).filter((it) =>
      !job!.servers.includes(it)
    );
    assertEquals(missing, [], `${file} needs a job with these servers`);
  }
});

Deno.test("each job has its own name, and something to run", () => {
  assertEquals([...new Set(namesOf(jobs))], namesOf(jobs));
  for (const { name, command } of withCommands(jobs)) {
    assert(command, `${name} has no test file`);
    for (const [file] of command.matchAll(/tests\/[\w/]+_test\.ts/g)) {
      assert(files.includes(file), `${name} runs the missing file ${file}`);
    }
  }
});

Deno.test("the jobs need exactly the scripts of .ci/servers", () => {
  assertEquals(
    new Set(jobs.flatMap(({ servers }) => servers)),
    new Set(Deno.readDirSync(".ci/servers").map(({ name }) => name)),
  );
});

Deno.test("the quick suite needs no server, and starts no router as a process", () => {
  assertEquals(quick.flatMap(({ servers }) => servers), []);
  const starts =
    /(HostedRouter|RouterCluster)\.start|new (ServerProcess|OnceFolder)/;
  assertEquals(
    files.filter((file) =>
      jobOfFile(jobs, file)?.tier === "quick" &&
      starts.test(Deno.readTextFileSync(file))
    ),
    [],
    "give each of these files a job",
  );
});

Deno.test("the run of all has the job of each planted fault", () => {
  assertEquals(
    mutants.map(({ job }) => job)
      .filter((name) =>
        jobOfFile(jobs, `tests/${name}_test.ts`)?.tier === "long"
      ),
    [],
  );
});

Deno.test("the gate has each feature, the checks of the whole tree, and the newest update", () => {
  const names = [
    ...Object.values(jobOfFeature),
    "quick",
    "static",
    `update/${lastRelease}`,
    "update/results",
  ];
  const gate = namesOf(gateOf(jobs));
  assertEquals(names.filter((name) => !gate.includes(name)), []);
});

Deno.test("each job of the gate and of the tier all is in exactly one part of the run of all", () => {
  const parts = [1, 2, 3].flatMap((part) =>
    jobsOf({ run: "all", part, partCount: 3 }, jobs)
  );
  assertEquals(
    namesOf(parts).sort(),
    namesOf(jobs.filter(({ tier }) => tier === "gate" || tier === "all"))
      .sort(),
  );
});

Deno.test("the manual's times of the gate and of the run of all are within 10 % of the list", () => {
  const page = "docs/contributors/contributing.md";
  const text = Deno.readTextFileSync(page).replaceAll("\n", " ");
  const lanesOfTwoCores = 3;
  const all = jobsOf({ run: "all", part: 1, partCount: 1 }, jobs);
  for (
    const [words, run] of [
      ["and the gate", gateOf(jobs)],
      ["the tier `all`, in about", all],
    ] as const
  ) {
    const listed = Math.round(queueSeconds(run, lanesOfTwoCores) / 60);
    const stated = Number(text.match(`${words} (\\d+) minutes`)?.[1]);
    assert(
      Math.abs(stated - listed) <= listed / 10,
      `${page} must say "${words} ${listed} minutes"`,
    );
  }
});

Deno.test("a wrong line of the list is refused with its number", () => {
  assertThrows(
    () => parseJobs("# jobs\nsoon 1 1 sums"),
    Error,
    "Line 2 of tests/jobs.txt",
  );
});

Deno.test("the tests of each connector include its acceptance run", () => {
  for (const { name } of builtins) {
    assert(
      testsOfFeature(name).includes(
        `tests/contract/connectors/${name}_test.ts`,
      ),
      name,
    );
  }
});

Deno.test("a connector needs only its own servers", () => {
  const serversOf = (name: string) => neededServers(...testsOfFeature(name));
  assertEquals(serversOf("redis"), ["redis"]);
  assertEquals(serversOf("file"), []);
});

Deno.test("each layer of the router has tests, and they need no server", () => {
  assertEquals(neededServers(...testsOfRouter()), []);
});

Deno.test("each test of a whole system is in the folder of a feature", () => {
  const ofSystems = files.filter((file) =>
    file.startsWith("tests/integration/")
  );
  assert(ofSystems.length > 0);
  assertEquals(ofSystems.filter((file) => file.split("/").length < 4), []);
});

Deno.test("one word chooses the tests of a feature in all layers, and no others", () => {
  const chosen = testsOfFeature("dead_letters");
  for (const layer of ["lib/core", "lib/router", "integration"]) {
    const folder = `tests/${layer}/dead_letters/`;
    assert(chosen.some((file) => file.startsWith(folder)), folder);
  }
  const run = jobsNamed(withCommands(jobs), ["dead_letters"])
    .flatMap(({ command }) => command.match(/tests\/[\w/]+_test\.ts/g) ?? []);
  assertEquals(new Set(run), new Set(chosen));
});
