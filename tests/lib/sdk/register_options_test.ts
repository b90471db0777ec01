import { assertThrows } from "@std/assert";
import { ConveyorError } from "../../../lib/base/errors.ts";
import { checkOptionNames } from "../../../lib/sdk/option_names.ts";

Deno.test("the kit names the right place of tls and bearerToken", () => {
  const options = {
    router: "https://127.0.0.1:1",
    service: { serviceId: "a", name: "a" },
  };
  for (const name of ["tls", "bearerToken"]) {
    assertThrows(
      () =>
        checkOptionNames(
          "serveSink",
          { register: { ...options, [name]: {} } },
          [],
        ),
      ConveyorError,
      `"register.${name}": is not an option; use "register.connect.${name}"`,
    );
  }
});
