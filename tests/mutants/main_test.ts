import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import { hasBash } from "../runner/run_job.ts";
import { planOf } from "./main.ts";
import { mutants } from "./mutants.ts";
import { raftMutants } from "./raft.ts";

Deno.test(
  "deno task sim mutants prints what catches a bug, and fails if one check misses it",
  { ignore: !hasBash() },
  async () => {
    const { code, stdout } = await new Deno.Command(Deno.execPath(), {
      args: [
        ...["run", "-A", "--quiet", import.meta.resolve("./main.ts")],
        ...["--only", "vote before", "--threads", "1"],
        ...["--seeds", "1", "--events", "100"],
      ],
      stderr: "inherit",
    }).output();
    const text = new TextDecoder().decode(stdout);
    assertEquals(code, 1, text);
    assertMatch(text, /s {2}a node votes once in a term/);
    assertMatch(text, /NOT CAUGHT in 1 seeds/);
    assertMatch(text, /SEED=1 .* has not that on disk/);
    assertMatch(
      text,
      /Not caught: raft writes the vote.*\n1 of 2 planted bugs/,
    );
  },
);

Deno.test("planOf() puts each bug of a check into one part", () => {
  for (
    const [by, all] of Object.entries({
      tests: mutants,
      simulation: raftMutants,
    })
  ) {
    const parts = ["1/3", "2/3", "3/3"].flatMap((part) =>
      planOf(["--by", by, "--part", part]).chosen
    );
    assertEquals(
      parts.map(({ name }) => name).sort(),
      all.map(({ name }) => name).sort(),
    );
  }
});

Deno.test("planOf() names a flag that would check nothing", () => {
  for (
    const arg of [
      "--by=luck",
      "--part=0/2",
      "--part=3/2",
      "--part=2",
      "--only=???",
    ]
  ) {
    assertThrows(() => planOf([arg]), Error, arg.split("=")[0]);
  }
});
