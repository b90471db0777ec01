/** `parseArgs` as `jsr:@std/cli` documents it, for the options that this project uses. */
import { assertEquals } from "@std/assert";
import { parseArgs } from "../../../../lib/base/offline/std_cli/parse_args.ts";

Deno.test("parseArgs() reads the documented example", () => {
  assertEquals(
    parseArgs(["--foo", "--bar=baz", "./quux.txt"]),
    { foo: true, bar: "baz", _: ["./quux.txt"] },
  );
});

Deno.test("parseArgs() returns what looks like a number as a number, unless string names it", () => {
  const args = ["-x", "3", "--hex=0xff", "--id", "007", "--v", "1.2.3", "5"];
  assertEquals(parseArgs(args, { string: ["id"] }), {
    x: 3,
    hex: 255,
    id: "007",
    v: "1.2.3",
    _: [5],
  });
  assertEquals(parseArgs(["007"], { string: ["_"] })._, ["007"]);
});

Deno.test("parseArgs() sets boolean flags to false if they are not given", () => {
  assertEquals(
    parseArgs(["--on", "word", "--off=false", "--said", "true"], {
      boolean: ["on", "off", "said", "none"],
    }),
    { on: true, off: false, said: true, none: false, _: ["word"] },
  );
});

Deno.test("parseArgs() collects the values of a repeated flag, and [] if there is none", () => {
  const options = {
    string: ["file", "none", "last"],
    collect: ["file", "none"],
  };
  assertEquals(
    parseArgs(["--file", "a", "--file=b", "--last=1", "--last=2"], options),
    { file: ["a", "b"], none: [], last: "2", _: [] },
  );
});

Deno.test("parseArgs() sets all names of a flag that has an alias", () => {
  const options = { string: ["file"], collect: ["file"], alias: { f: "file" } };
  assertEquals(parseArgs(["-f", "1", "--file", "2"], options), {
    f: ["1", "2"],
    file: ["1", "2"],
    _: [],
  });
});

Deno.test("parseArgs() uses defaults for flags that are not given", () => {
  const options = { string: ["a"], default: { a: "x", b: 2 } };
  assertEquals(parseArgs([], options), { a: "x", b: 2, _: [] });
  assertEquals(parseArgs(["--a=", "--b=3"], options), { a: "", b: 3, _: [] });
});

Deno.test("parseArgs() does not parse arguments after --", () => {
  assertEquals(parseArgs(["--a", "--", "b", "--c", "7"]), {
    a: true,
    _: ["b", "--c", "7"],
  });
});

Deno.test("parseArgs() calls unknown with what no option names, and leaves it out on false", () => {
  const calls: unknown[][] = [];
  const parsed = parseArgs(["-h", "x", "--derp=1", "cow", "--s", "1"], {
    alias: { h: "herp" },
    string: ["s"],
    unknown: (...call) => {
      calls.push(call);
      return false;
    },
  });
  assertEquals(parsed, { h: "x", herp: "x", s: "1", _: [] });
  assertEquals(calls, [["--derp=1", "derp", "1"], ["cow"]]);
});

Deno.test("parseArgs() takes a hyphen as the value of a letter, but not of a long flag", () => {
  const options = { string: ["file"], alias: { f: "file" } };
  assertEquals(parseArgs(["-f", "-"], options).file, "-");
  assertEquals(parseArgs(["--file=-"], options).file, "-");
  assertEquals(parseArgs(["--file", "-"], options), {
    f: "",
    file: "",
    _: ["-"],
  });
});

Deno.test("parseArgs() takes an empty value after = only", () => {
  const options = { string: ["name"] };
  assertEquals(parseArgs(["--name="], options), { name: "", _: [] });
  assertEquals(parseArgs(["--name", ""], options), { name: "", _: [""] });
});

Deno.test("parseArgs() reads letters in one argument, and a value at their end", () => {
  const cases: [arg: string, flags: Record<string, unknown>][] = [
    ["-abc", { a: true, b: true, c: true }],
    ["-n5", { n: 5 }],
    ["-f=a=b", { f: "a=b" }],
    ["-I/foo/bar", { I: "/foo/bar" }],
    ["-f=", { f: "" }],
  ];
  for (const [arg, flags] of cases) {
    assertEquals(parseArgs([arg]), { ...flags, _: [] }, arg);
  }
});

Deno.test("parseArgs() types flags by the lists that name them", () => {
  const parsed = parseArgs([], {
    boolean: ["on"],
    string: ["name", "port", "many"],
    collect: ["many"],
    default: { port: "1" },
  });
  const on: boolean = parsed.on;
  const name: string | undefined = parsed.name;
  const port: string = parsed.port;
  const many: string[] = parsed.many;
  // @ts-expect-error no list names it
  const other: string = parsed.other;
  assertEquals(
    [on, name, port, many, other],
    [false, undefined, "1", [], undefined],
  );
});
