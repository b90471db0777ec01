import { assertEquals } from "@std/assert";
import { type Blame, blame, type Seen } from "../../../lib/base/blame.ts";
import { Code } from "../../../lib/base/errors.ts";

const raised = (message: string, record = ""): Seen => ({
  code: Code.Unknown,
  message,
  sent: () => record,
});

const examples: Record<Blame, readonly Seen[]> = {
  record: [
    { code: Code.InvalidArgument, message: "quota must be a number" },
    { code: Code.OutOfRange },
    { status: 422 },
  ],
  quota: [
    { code: Code.ResourceExhausted },
    { status: 429 },
    { status: 403, message: "API rate limit exceeded" },
    raised("Error code: 429"),
    raised("ThrottlingException"),
    raised("status 429, rate limit reached", '{"n":429}'),
  ],
  server: [
    { code: Code.InvalidArgument, noAnswer: "unsent" },
    { code: Code.Unavailable, noAnswer: "refused", message: "disk quota" },
    { code: Code.Unimplemented, noAnswer: "proxy" },
    { status: 401 },
  ],
  unavailable: [{ code: Code.Unavailable, noAnswer: "proxy" }, { status: 503 }],
  unable: [
    { code: Code.Unimplemented },
    { code: Code.ResourceExhausted, noAnswer: "proxy" },
    { code: Code.ResourceExhausted, message: "message larger than max" },
  ],
  either: [
    { code: Code.NotFound },
    { code: Code.Unavailable, noAnswer: "lost" },
    { code: Code.OutOfRange, noAnswer: "proxy" },
    { status: 404 },
    { status: 500 },
    raised("a quotation mark is missing in line 429"),
    raised("cannot parse: 429 Quota Road", "429 Quota Road"),
  ],
};

Deno.test("blame() reads codes, statuses and the server's own words", () => {
  for (const [expected, all] of Object.entries(examples)) {
    for (const seen of all) {
      assertEquals(blame(seen), expected, JSON.stringify(seen));
    }
  }
});
