import { assertEquals, assertRejects } from "@std/assert";
import { LockedError } from "../../../../lib/core/cluster/store/file_lock.ts";
import { order, serveOrders } from "../../../../lib/router/recovery/orders.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

Deno.test("a router does not take an order that a killed command has left behind", () =>
  inFolder(async (folder) => {
    const left = { id: "old", step: "recover", untilMs: Date.now() - 1 };
    await Deno.writeTextFile(`${folder}/recover.order`, JSON.stringify(left));
    const taken: string[] = [], closing = new AbortController();
    const take = (step: string) => Promise.resolve(`${taken.push(step)}`);
    const serving = serveOrders(folder, take, closing.signal);
    closing.abort();
    await serving;
    assertEquals([taken, [...Deno.readDirSync(folder)]], [[], []]);
  }));

Deno.test("order() passes on the router's refusal, and leaves no file", () =>
  inFolder(async (folder) => {
    const closing = new AbortController();
    const refuse = (step: string) => Promise.reject(new Error(`no ${step}`));
    const serving = serveOrders(folder, refuse, closing.signal);
    const locked = () => Promise.reject(new LockedError("in use"));
    await assertRejects(() => order(folder, "look", locked), Error, "no look");
    closing.abort();
    await serving;
    assertEquals([...Deno.readDirSync(folder)], []);
  }));
