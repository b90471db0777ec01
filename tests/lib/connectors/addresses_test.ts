import { assertEquals, assertThrows } from "@std/assert";
import { addressOf } from "../../../lib/connectors/addresses.ts";
import {
  bucketUrl,
  loginWays,
  s3Source,
} from "../../../lib/connectors/s3/definition.ts";
import { selectionOf } from "../../../lib/connectors/s3/key_selection.ts";
import type { Surroundings } from "../../../lib/connectors/shared/contract/address.ts";
import { optionsOf } from "../../fixtures/drivers/direct_stage.ts";

function around(paths: readonly string[] = [], more = {}): Surroundings {
  const fileAt = (real: string) => ({
    real,
    kind: [".", "/", ...paths].includes(real) ? "file" as const : undefined,
    start: "",
  });
  return { variables: {}, fileAt, ...more };
}

const bucketAt = (address: string, more = {}, given = {}) =>
  optionsOf(
    s3Source,
    JSON.parse(
      JSON.stringify(addressOf(address, around([], more), given).source),
    ),
  );

Deno.test("in a bucket, * stays in its folder, as on a disk", () => {
  const keys = [
    "s/a.csv",
    "s/a.csv.gz",
    "s/old/b.csv",
    "s/.tmp/c.csv",
    "s2/d.csv",
  ];
  const found = {
    "s/*.csv": "s/a.csv",
    "s*/*.csv": "s/a.csv s2/d.csv",
    "s/**/*.csv": "s/a.csv s/old/b.csv",
    "s/*/": "s/old/b.csv",
    "s": "s/a.csv s/a.csv.gz s/old/b.csv",
    "s/.tmp/": "s/.tmp/c.csv",
    "s/a.csv": "s/a.csv",
    "": "s/a.csv s/a.csv.gz s/old/b.csv s2/d.csv",
  };
  for (const [path, expected] of Object.entries(found)) {
    const { fits } = selectionOf(bucketAt(`s3://shop/${path}`));
    assertEquals(keys.filter(fits).join(" "), expected, path);
  }
  const { fits } = selectionOf({
    path: undefined,
    prefix: "s",
    suffix: ".csv",
  });
  assertEquals(keys.filter(fits).length, 4);
});

Deno.test("a pattern that ends with ** gets a warning, because it stays in its folder", () => {
  const warns = (text: string) => !!addressOf(text, around()).warning;
  assertEquals(
    ["s3://shop/**", "s/**.csv", "s3://shop/**/*", "s/**/*.csv"].map(warns),
    [true, true, false, false],
  );
});

Deno.test("a bucket gets the server of its profile, unless a variable names one", () => {
  const awsProfiles = {
    "default": { endpoint_url: "https://oss-eu.aliyuncs.com" },
    "own": {
      services: "s",
      "s3.addressing_style": "virtual",
      sso_session: "s",
    },
    "services.s": { "s3.endpoint_url": "http://store:9000" },
  };
  const url = (variables = {}, given = {}) =>
    bucketUrl(bucketAt("s3://shop", { awsProfiles, variables }, given));
  assertEquals(url(), "https://shop.oss-eu.aliyuncs.com");
  assertEquals(url({ AWS_PROFILE: "own" }), "http://shop.store:9000");
  assertEquals(
    url({ AWS_ACCESS_KEY_ID: "a" }, { profile: "own" }),
    "http://shop.store:9000",
  );
  assertEquals(url({ AWS_ENDPOINT_URL: "http://other" }), "http://other/shop");
  assertEquals(
    url({ AWS_PROFILE: "own", AWS_ENDPOINT_URL: "http://127.0.0.1:1" }),
    "http://127.0.0.1:1/shop",
  );
  assertThrows(() => url({ AWS_PROFILE: "none" }), Error, "no profile");
});

Deno.test("a bucket gets the login and the authorities that boto3 would take", () => {
  const sourceOf = (variables: object, profile = {}) =>
    Object(
      addressOf(
        "s3://shop",
        around(["/ca.pem"], { variables, awsProfiles: { default: profile } }),
      ).source,
    );
  const task = { AWS_CONTAINER_CREDENTIALS_FULL_URI: "http://127.0.0.1:1" };
  const pod = { ...task, AWS_ROLE_ARN: "a", AWS_WEB_IDENTITY_TOKEN_FILE: "t" };
  const role = { role_arn: "b", source_profile: "c" };
  const keys = { aws_access_key_id: "k" };
  const samples: [object, object, string][] = [
    [{ ...pod, AWS_ACCESS_KEY_ID: "k" }, role, "access_key_id"],
    [pod, role, "profile"],
    [pod, keys, "web_identity"],
    [task, keys, "profile"],
    [task, {}, "container_credentials"],
    [{}, {}, "anonymous"],
  ];
  for (const [variables, profile, way] of samples) {
    const source = sourceOf(variables, profile);
    assertEquals(loginWays.filter((each) => source[each]), [way]);
  }
  const bundle = { AWS_CA_BUNDLE: "/ca.pem" };
  assertEquals(sourceOf(bundle).tls, { ca: "${file:/ca.pem}" });
  assertEquals(
    sourceOf(bundle, { endpoint_url: "http://127.0.0.1:1" }).tls,
    undefined,
  );
});

Deno.test("the disk decides what three slashes of SQLite mean, and a doubt gives a warning", () => {
  const cases: [
    address: string,
    existing: string[],
    path: string,
    warns: boolean,
  ][] = [
    ["sqlite:///a.db", ["a.db"], "a.db", false],
    ["sqlite:///a.db", ["/a.db"], "/a.db", false],
    ["sqlite:///a.db", ["a.db", "/a.db"], "/a.db", true],
    ["sqlite:///a.db", [], "a.db", true],
    ["sqlite:///tmp/a.db", ["/tmp", "tmp"], "/tmp/a.db", false],
    ["sqlite:///new/a.db", [], "/new/a.db", false],
    ["sqlite+pysqlite:////a.db", ["a.db"], "//a.db", false],
    ["jdbc:sqlite:a", [], "a", false],
    ["sqlite:/a.db", ["a.db"], "/a.db", false],
  ];
  for (const [address, existing, path, warns] of cases) {
    const { source, warning } = addressOf(address, around(existing));
    assertEquals([source, !!warning], [{ path }, warns], address);
  }
});

Deno.test("a connection string is no file", () => {
  for (
    const text of [
      "Server=x;Pwd=y",
      "password=y dbname=a.db",
      "s3://id:se/cret@shop",
    ]
  ) {
    assertThrows(() => addressOf(text, around()), Error, "none of");
  }
});
