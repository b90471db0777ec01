/** Runs the program of `.ci/run` in a repository with a few small jobs. */
import { existsSync } from "node:fs";
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { Shell } from "../fixtures/process/shell.ts";
import { until } from "../fixtures/time/until.ts";
import { git } from "./git.ts";
import type { Tier } from "./job_list.ts";

class Repository implements Disposable {
  readonly path = Deno.makeTempDirSync();

  /** Each job runs alone. It notes its name and its seed in the file `ran`, and then runs its command in `path`. */
  constructor(
    jobs: Record<string, [seconds: number, command: string, tier?: Tier]>,
  ) {
    const lines = Object.entries(jobs).map((
      [name, [seconds, command, tier = "gate"]],
    ) =>
      `${tier} 3 ${seconds} ${name}: cd ${this.path}; echo ${name} $SEED >>ran; ${command}`
    );
    Deno.mkdirSync(`${this.path}/tests`);
    this.write("tests/jobs.txt", lines.join("\n"));
    git("init", "--quiet", this.path);
    git("-C", this.path, "add", ".");
    this.commit();
  }

  commit(): void {
    git(
      ...[
        "-C",
        this.path,
        "-c",
        "user.name=Ada",
        "-c",
        "user.email=ada@example.com",
      ],
      ...["commit", "--quiet", "--no-gpg-sign", "--allow-empty", "-m", "work"],
    );
  }

  read(name: string): string {
    return Deno.readTextFileSync(`${this.path}/${name}`);
  }

  write(name: string, text = ""): void {
    Deno.writeTextFileSync(`${this.path}/${name}`, text);
  }

  get ran(): string {
    return this.read("ran").match(/^\w+/gm)!.join(" ");
  }

  start(line: string): Deno.ChildProcess {
    return new Deno.Command(Deno.execPath(), {
      args: [
        "run",
        "-A",
        import.meta.resolve("../run_jobs.ts"),
        ...line.match(/\S+/g) ?? [],
      ],
      cwd: this.path,
      env: { XDG_STATE_HOME: this.path, TMPDIR: this.path },
      stdout: "piped",
      stderr: "piped",
    }).spawn();
  }

  async run(line: string, expected = 0): Promise<string> {
    const { code, stdout, stderr } = await this.start(line).output();
    const text = await new Blob([stdout, stderr]).text();
    assertEquals(code, expected, text);
    return text;
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.path, { recursive: true });
  }
}

Deno.test("a killed long run leaves no job behind, and goes on without repeating a passed job", async () => {
  using repo = new Repository({
    first: [3, "true"],
    second: [2, "[ -e pipe ] || { mkfifo pipe; sleep 9999 >pipe; }"],
    third: [1, "true"],
  });
  const killed = repo.start("long");
  await until(() => existsSync(`${repo.path}/pipe`));
  const pipe = await Deno.open(`${repo.path}/pipe`);
  assertStringIncludes(await repo.run("long", 69), "another long run");
  killed.kill("SIGKILL");
  await killed.output();
  // The pipe ends when its writer has died.
  await Array.fromAsync(pipe.readable);

  assertMatch(
    await repo.run("long --status"),
    /Z \w{8} +first\nnever passed +second\n/,
  );
  assertStringIncludes(await repo.run("long"), "3 of 3 jobs have passed");
  assertEquals(repo.ran, "first second second third");
});

Deno.test("a slice leaves out a job that does not fit, and the oldest pass comes first on a new commit", async () => {
  using repo = new Repository({ big: [90, "true"], small: [1, "true"] });
  assertStringIncludes(await repo.run("long --minutes 1"), "1 of 2 jobs");
  await repo.run("long --minutes 2");
  repo.commit();
  await repo.run("long");
  assertEquals(repo.ran, "small big small big");
});

Deno.test("a failed job keeps its seed until it passes, and the printed command repeats it", async () => {
  using repo = new Repository({ sums: [1, "[ -e mended ]"] });
  const [, line] = /To repeat it: \.ci\/run (.*)/.exec(
    await repo.run("long", 1),
  )!;
  const failed = repo.read("ran");
  await repo.run(line!, 1);
  assertStringIncludes(await repo.run("long --status", 1), line!);
  repo.write("mended");
  await repo.run("long");
  assertEquals(repo.read("ran"), failed.repeat(3));
});

Deno.test("all runs its tier and the gate, shows a failure at once, and goes on after a kill and after a mend", async () => {
  using repo = new Repository({
    fixed: [4, "true"],
    broken: [3, "[ -e mended ] || { echo Got 3; false; }", "all"],
    cut: [2, "[ -e began ] || { touch began; sleep 9999; }", "all"],
    last: [1, "true", "all"],
    slow: [9, "true", "long"],
  });
  const killed = repo.start("all");
  let shown = "";
  for await (const text of killed.stdout.pipeThrough(new TextDecoderStream())) {
    shown += text;
    if (/Got 3\s+FAILED.*broken/.test(shown)) break;
  }
  await until(() => existsSync(`${repo.path}/began`));
  killed.kill("SIGKILL");
  await Promise.all([killed.status, killed.stderr.cancel()]);

  const [, line, before] = /after a mend: \.ci\/run (.* (\w+))/.exec(
    await repo.run("all", 1),
  )!;
  repo.write("mended");
  repo.commit();
  assertMatch(
    await repo.run(line!),
    RegExp(
      `3 of 4 jobs have passed on ${before}, an earlier commit: fixed cut last\n1 of 4 jobs have passed on \\w+\n$`,
    ),
  );
  assertStringIncludes(await repo.run("all"), "4 of 4 jobs");
  assertEquals(
    repo.ran,
    "fixed broken cut broken cut last broken fixed cut last",
  );
  assertMatch(repo.read("ran"), /^(\w+ 1\n)+$/);
});

Deno.test("a part runs only its own jobs, and so does the command that goes on after a mend", async () => {
  using repo = new Repository({
    big: [5, "true", "long"],
    broken: [3, "[ -e mended ]", "all"],
    small: [2, "true"],
  });
  const [, line] = /after a mend: \.ci\/run (.*)/.exec(
    await repo.run("long --part 1/2", 1),
  )!;
  repo.write("mended");
  assertStringIncludes(await repo.run(line!), "2 of 2 jobs");
  assertEquals(repo.ran, "broken small broken");
  await repo.run("long --part 2/2");
  assertEquals(repo.ran, "broken small broken big");
});

Deno.test("the gate runs the same jobs for each commit", async () => {
  using repo = new Repository({
    first: [3, "true"],
    dear: [2, "true", "all"],
    second: [1, "true"],
  });
  await repo.run("");
  repo.commit();
  await repo.run("");
  assertEquals(repo.ran, "first second first second");
});

Deno.test("the gate ends with each error and the totals", async () => {
  using repo = new Repository({
    sums: [500, "deno test sums.js"],
    other: [500, "true"],
  });
  repo.write(
    "sums.js",
    'Deno.test("adds", () => {}); Deno.test("rounds", () => { throw new Error("Got 3"); });',
  );
  assertMatch(
    await repo.run("", 1),
    /Failed: sums\n.*rounds.*Got 3.*\n2 passed, 1 failed\n$/s,
  );
});

const skippedTest = 'Deno.test.ignore("needs a server", () => {});';

Deno.test("a run of jobs fails if no test has run, and a job without a test has not passed", async () => {
  using repo = new Repository({
    none: [1, "deno test none.js"],
    other: [1, "true"],
  });
  repo.write("none.js", skippedTest);
  assertMatch(
    await repo.run("none", 1),
    /Skipped: needs a server\nnone: No test has run.*\n0 passed, 0 failed, 1 ignored\n$/s,
  );
  assertMatch(await repo.run("all"), /none: No test has run.*1 of 2 jobs/s);
});

Deno.test("a run of files fails if no test has run", async () => {
  using repo = new Repository({ other: [1, "true"] });
  repo.write("none.js", skippedTest);
  repo.write("some.js", 'Deno.test("adds", () => {});');
  const program = import.meta.resolve("../run_tests.ts");
  for (
    const [args, expected] of [
      ["none.js", 1],
      ["some.js --filter rounds", 1],
      ["none.js some.js", 0],
    ] as const
  ) {
    const { code, stderr } = await new Shell(repo.path).run(
      `deno run -A ${program} ${args}`,
    );
    assertEquals(
      [code, stderr.includes("No test has run")],
      [expected, expected === 1],
      stderr,
    );
  }
});

Deno.test("a wrong argument is refused", async () => {
  using repo = new Repository({});
  for (
    const [line, says] of [
      ["nothing", '"nothing"'],
      [
        "long --minutes ten",
        '"ten"',
      ],
      ["--minute", "--minute'"],
      ["all --since never", '"never"'],
      ["all --part 0/2", '"0/2"'],
      ["all --part 3/2", '"3/2"'],
      ["--part 1/2", '"all"'],
      ["--since HEAD", '"all"'],
    ] as const
  ) {
    assertStringIncludes(await repo.run(line, 64), says);
  }
});
