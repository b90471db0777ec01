import { assertEquals } from "@std/assert";
import {
  type Blame,
  blame,
  namesQuota,
  type Seen,
} from "../../../lib/base/blame.ts";
import { Code } from "../../../lib/base/errors.ts";

const examples: Record<Blame, readonly Seen[]> = {
  record: [
    { code: Code.InvalidArgument },
    { code: Code.OutOfRange },
    { status: 422 },
  ],
  quota: [
    { code: Code.ResourceExhausted },
    { status: 429 },
  ],
  server: [
    { code: Code.InvalidArgument, noAnswer: "unsent" },
    { code: Code.Unavailable, noAnswer: "refused" },
    { code: Code.Unimplemented, noAnswer: "proxy" },
    { status: 401 },
  ],
  unavailable: [
    { code: Code.Unavailable, noAnswer: "proxy" },
    { code: Code.Unknown, noAnswer: "proxy" },
    { status: 503 },
  ],
  either: [
    { code: Code.Unimplemented },
    { code: Code.ResourceExhausted, noAnswer: "proxy" },
    { code: Code.NotFound },
    { code: Code.Unavailable, noAnswer: "lost" },
    { code: Code.OutOfRange, noAnswer: "proxy" },
    { status: 404 },
    { status: 500 },
  ],
};

Deno.test("blame() reads codes and statuses", () => {
  for (const [expected, all] of Object.entries(examples)) {
    for (const seen of all) {
      assertEquals(blame(seen), expected, JSON.stringify(seen));
    }
  }
});

Deno.test("namesQuota() reads the server's own words, and not those of the record", () => {
  const names = (message, record = "") => namesQuota(message, () => record);
  assertEquals(
    [
      names("API rate limit exceeded"),
      names("Error code: 429"),
      names("ThrottlingException"),
      names("status 429, rate limit reached", '{"n":429}'),
      names("a quotation mark is missing in line 429"),
      names("cannot parse: 429 Quota Road", "429 Quota Road"),
    ],
    [true, true, true, true, false, false],
  );
});
