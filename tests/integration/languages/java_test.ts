/**
 * Goal: services in Java need only the generated stubs. Method: the manual's services and commands. With the
 * argument "long", Maven compiles the router's own API too.
 */
import { assertStringIncludes } from "@std/assert";
import { java } from "../../fixtures/servers/grpc_java.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { LanguageProject } from "../../fixtures/services/language_project.ts";
import { runPage, weatherSteps } from "./weather_steps.ts";

testOrSkip(java.missing, "the four services in Java", async (t) => {
  using project = new LanguageProject(java);
  if (Deno.args.includes("long")) {
    project.write(
      "pom.xml",
      project.read("pom.xml").replace(/<includes>.*<\/includes>/s, ""),
    );
  }
  await runPage(project);
  await weatherSteps(t, project);
});

testOrSkip(
  java.missing,
  "protoc makes a class for each message and each service",
  async () => {
    using project = new LanguageProject(java);
    await project.generateStubs("api");
    assertStringIncludes(
      project.read("conveyor/common/Record.java"),
      "class Record ",
    );
    assertStringIncludes(
      project.read("conveyor/sink/SinkServiceGrpc.java"),
      "ImplBase",
    );
  },
);
