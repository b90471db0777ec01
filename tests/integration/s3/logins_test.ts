/**
 * Goal: `copy` and `peek` log in as Amazon's tools do, and never ask the metadata service unasked. Method: their own
 * processes, which may dial only loopback, against mocks of a bucket, STS, SSO and the metadata service.
 */
import { createHash } from "node:crypto";
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { s3Source } from "../../../lib/connectors/s3/definition.ts";
import { driver } from "../../../lib/connectors/s3/source.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { CopyFolder } from "../../fixtures/process/copy_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { MockBucket, s3Refusal } from "./mock_bucket.ts";

const role = "arn:aws:iam::123456789012:role/reader";
const rows = '{"id":1}\n';

/** The id and the region of a request's signature, and its session token. */
function signer({ headers }: Request): string {
  const [, id, region] = /Credential=(\w+)\/\d+\/([\w-]+)/.exec(
    headers.get("authorization") ?? "",
  ) ?? [];
  return [id, region, headers.get("x-amz-security-token")].filter(Boolean).join(
    " ",
  );
}

class Cloud implements AsyncDisposable {
  /** The signer that the bucket accepts. */
  accepts = "";
  /** Replaces the bucket's answer. */
  rule: (request: Request, key: string) => Response | void = () => {};
  readonly metadataRequests: string[] = [];
  readonly bucket = new MockBucket((request, key) =>
    this.rule(request, key) ??
      (signer(request) === this.accepts
        ? undefined
        : s3Refusal(403, "AccessDenied"))
  );
  readonly #server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) =>
      await this.#answer(request) ?? s3Refusal(403, "AccessDenied"),
  );
  readonly url = `http://127.0.0.1:${this.#server.addr.port}`;
  readonly folder = new CopyFolder({
    DENO_DIR: Deno.env.get("DENO_DIR") ?? `${Deno.env.get("HOME")}/.cache/deno`,
    AWS_ENDPOINT_URL: this.url,
    AWS_ENDPOINT_URL_S3: Object(this.bucket.options).endpoint,
    AWS_EC2_METADATA_SERVICE_ENDPOINT: this.url,
    AWS_EC2_METADATA_DISABLED: "true",
  });

  constructor(config: string) {
    this.bucket.objects.set("a.csv", { body: bytesOf("id\n1\n").slice() });
    Deno.mkdirSync(`${this.folder.path}/.aws/sso/cache`, { recursive: true });
    this.folder.write(".aws/config", config.replaceAll(/^ {4}/gm, ""));
  }

  /** Runs a script with the folder as its home. */
  sh(script: string, code?: number, says?: RegExp) {
    return this.folder.sh(`export HOME=$PWD\n${script}`, code, says);
  }

  async copies(variables: string, flags = ""): Promise<void> {
    const { stdout } = await this.sh(
      `${variables} conveyor copy s3://shop/a.csv - ${flags}`,
    );
    assertEquals(stdout, rows);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _folder = this.folder;
    await this.bucket[Symbol.asyncDispose]();
    await this.#server.shutdown();
  }

  async #answer(request: Request): Promise<Response | undefined> {
    const { pathname, search } = new URL(request.url), { headers } = request;
    const form = new URLSearchParams(await request.text());
    const expiration = Date.now() + 3_600_000,
      Expiration = new Date(expiration).toJSON();
    if (pathname.startsWith("/latest/")) {
      this.metadataRequests.push(pathname);
      if (request.method === "PUT") return new Response("pass");
      if (headers.get("x-aws-ec2-metadata-token") !== "pass") return;
      return pathname.endsWith("/security-credentials/")
        ? new Response("reader")
        : Response.json({
          AccessKeyId: "instance",
          SecretAccessKey: "s",
          Token: "t",
          Expiration,
        });
    }
    if (pathname === "/task" && headers.get("authorization") === "identity") {
      return Response.json({
        AccessKeyId: "task",
        SecretAccessKey: "s",
        Token: "t",
        Expiration,
      });
    }
    if (pathname === "/federation/credentials") {
      const isRight = headers.get("x-amz-sso_bearer_token") === "bearer" &&
        /account_id=123456789012/.test(search) &&
        /role_name=reader/.test(search);
      const roleCredentials = {
        accessKeyId: "sso",
        secretAccessKey: "s",
        sessionToken: "t",
        expiration,
      };
      return isRight ? Response.json({ roleCredentials }) : undefined;
    }
    const action = form.get("Action");
    const isAllowed = action === "AssumeRole"
      ? signer(request) === "sso eu-west-1 t" && form.get("ExternalId") === "x"
      : form.get("WebIdentityToken") === "identity";
    if (!isAllowed || form.get("RoleArn") !== role) return;
    return new Response(
      `<${action}Response><${action}Result><Credentials><AccessKeyId>${action}</AccessKeyId>` +
        `<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>${Expiration}</Expiration>` +
        `</Credentials></${action}Result></${action}Response>`,
    );
  }
}

Deno.test("copy assumes a role with a session of SSO, and so does its printed pipeline", async () => {
  await using cloud = new Cloud(`[profile work]
    role_arn = ${role}
    external_id = x
    source_profile = staff
    region = eu-west-1
    [profile staff]
    sso_session = firm
    sso_account_id = 123456789012
    sso_role_name = reader
    [sso-session firm]
    sso_region = us-east-2
    sso_start_url = http://127.0.0.1/start`);
  await cloud.sh(
    "AWS_PROFILE=work conveyor peek s3://shop/a.csv",
    78,
    /profile "work".*aws sso login/,
  );
  cloud.folder.write(
    `.aws/sso/cache/${createHash("sha1").update("firm").digest("hex")}.json`,
    JSON.stringify({
      accessToken: "bearer",
      expiresAt: "2999-01-01T00:00:00Z",
    }),
  );
  cloud.accepts = "AssumeRole eu-west-1 t";
  await cloud.copies(
    "",
    "--read 'profile: work' --print > p.yaml; conveyor once p.yaml",
  );
});

Deno.test("copy runs a credential_process once, and again when its keys have expired", async () => {
  await using cloud = new Cloud("[default]\ncredential_process = sh keys.sh");
  cloud.folder.write(
    "keys.sh",
    `echo >> runs; n=$(($(wc -l < runs)))
    echo '{"Version":1,"AccessKeyId":"'$NAME$n'","SecretAccessKey":"s'$n'"}'`,
  );
  cloud.accepts = "key1 us-east-1";
  cloud.rule = (request, key) => {
    if (key) cloud.accepts = "key2 us-east-1";
    if (signer(request) !== cloud.accepts) {
      return s3Refusal(400, "ExpiredToken");
    }
  };
  await cloud.copies("NAME=key");
  assertEquals(cloud.folder.lines("runs").length, 2);
});

Deno.test("copy takes a web identity to the user's STS, and follows the bucket to its region", async () => {
  await using cloud = new Cloud("");
  cloud.folder.write("token", "identity");
  cloud.accepts = "AssumeRoleWithWebIdentity ap-south-1 t";
  cloud.rule = (request) => {
    if (signer(request).includes("ap-south-1")) return;
    return s3Refusal(301, "PermanentRedirect", "", {
      "x-amz-bucket-region": "ap-south-1",
    });
  };
  await cloud.copies(`AWS_ROLE_ARN=${role} AWS_WEB_IDENTITY_TOKEN_FILE=token`);
});

Deno.test("copy writes a public bucket that refuses the role of its container", async () => {
  await using cloud = new Cloud("");
  cloud.folder.write("in.jsonl", rows);
  for (const token of ["identity", "refused"]) {
    await cloud.sh(
      `export AWS_CONTAINER_CREDENTIALS_FULL_URI=${cloud.url}/task AWS_CONTAINER_AUTHORIZATION_TOKEN=${token}
      conveyor copy in.jsonl s3://shop/${token}/ --format jsonl --append`,
    );
  }
  assertEquals(cloud.bucket.texts().slice(1), [rows, rows]);
});

Deno.test("copy takes the role of its container, and still reads a public bucket", async () => {
  await using cloud = new Cloud("");
  const task =
    `AWS_CONTAINER_CREDENTIALS_FULL_URI=${cloud.url}/task AWS_CONTAINER_AUTHORIZATION_TOKEN=identity`;
  const refused = `${task}-of-another`;
  await cloud.copies(task);
  await cloud.copies(refused);
  cloud.accepts = "task us-east-1 t";
  await cloud.sh(
    `${refused} conveyor peek s3://shop/a.csv`,
    78,
    /Cannot get the credentials/,
  );
  await cloud.copies(task);
});

Deno.test("peek reads a public bucket without a login, and names the logins for another", async () => {
  await using cloud = new Cloud("[default]\nregion = eu-west-1");
  assertMatch(
    (await cloud.sh("conveyor peek s3://shop/a.csv")).stdout,
    /"id":1/,
  );
  cloud.accepts = "ada eu-west-1";
  await cloud.sh(
    "conveyor peek s3://shop/a.csv",
    78,
    /no login.*AWS_PROFILE.*"instance_role"/,
  );
  await cloud.sh(
    "conveyor peek s3://shop/a.csv --read 'instance_role: true'",
    78,
    /AWS_EC2_METADATA_DISABLED/,
  );
  assertEquals(cloud.metadataRequests, []);
});

Deno.test("a stage on a router gets no login of the user", async () => {
  for (const login of [{ profile: "default" }, { instance_role: true }]) {
    const options = {
      endpoint: "http://127.0.0.1:9",
      bucket: "shop",
      ...login,
    };
    const check = driver.check!(optionsOf(s3Source, options), stageOf());
    const { message } = await rejection(check, Code.FailedPrecondition);
    assertMatch(message, /only once, copy and peek/);
  }
});

testOrSkip(
  Deno.networkInterfaces().every(({ name }) => name === "lo")
    ? undefined
    : "it needs a network with only loopback",
  "peek asks the metadata service only if the user says so",
  async () => {
    await using cloud = new Cloud("[default]\ndefaults_mode = auto");
    const peek =
      "unset AWS_EC2_METADATA_DISABLED; conveyor peek s3://shop/a.csv";
    cloud.accepts = "instance us-east-1 t";
    await cloud.sh(
      peek,
      78,
      /no login/,
    );
    assertEquals(cloud.metadataRequests, []);
    assertMatch(
      (await cloud.sh(`${peek} --read 'instance_role: true'`)).stdout,
      /"id":1/,
    );
  },
);
