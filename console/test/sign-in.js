// Single sign-on against oidc-provider, a certified implementation of OpenID Connect.
import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import Provider from "oidc-provider";
import { audit, button, field, link, signIn, status, Suite } from "./frame.js";
import { Broker } from "./servers.js";

const SECRET = "a secret: 100% + more";
const GROUPS = { ann: ["devs"], tom: ["devs", "temps"] };

const broker = new Broker();
const server = createServer();

/** The provider's own pages load fonts from the internet, so these two stand in for them. */
async function interact(provider, request, response) {
  const { params } = await provider.interactionDetails(request, response);
  const accountId = new URL(request.url, provider.issuer).searchParams.get("user");
  if (accountId === null) {
    response.setHeader("Content-Type", "text/html");
    return response.end('<form><input name="user" aria-label="Account"></form>');
  }
  if (!GROUPS[accountId])
    return provider.interactionFinished(request, response, {
      error: "access_denied",
      error_description: "no such account",
    });
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  const result = { login: { accountId }, consent: { grantId: await grant.save() } };
  return provider.interactionFinished(request, response, result);
}

function serveProvider(issuer) {
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const provider = new Provider(issuer, {
    clients: [{ client_id: "console", client_secret: SECRET, redirect_uris: [broker.url] }],
    jwks: { keys: [privateKey.export({ format: "jwk" })] },
    cookies: { keys: ["test"] },
    pkce: { required: () => true },
    claims: { openid: ["sub"], groups: ["groups"] },
    features: { devInteractions: { enabled: false } },
    ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, groups: GROUPS[sub] }) }),
  });
  const serve = provider.callback();
  server.on("request", (request, response) =>
    request.url.startsWith("/interaction/")
      ? interact(provider, request, response)
      : serve(request, response),
  );
}

async function start() {
  await once(server.listen(0, "127.0.0.1"), "listening");
  const issuer = `http://127.0.0.1:${server.address().port}`;
  await broker.start(
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:admin",
    "rollway.initial.users=SCRAM-SHA-512=[name=admin,password=geheim-ä]",
    `rollway.console.oidc.issuer=${issuer}`,
    "rollway.console.oidc.client.id=console",
    `rollway.console.oidc.client.secret=${SECRET}`,
  );
  serveProvider(issuer);
  broker.headers = { Authorization: `Basic ${Buffer.from("admin:geheim-ä").toString("base64")}` };
  for (const topic of ["orders", "wages"]) await broker.call("CreateTopic", { topic });
  const acl = { operation: "all", resourceType: "topic" };
  await broker.call("CreateAcl", { acl: { ...acl, principal: "Group:devs", resource: "*" } });
  await broker.call("CreateAcl", {
    acl: { ...acl, principal: "Group:temps", resource: "wages", deny: true },
  });
}

export const suite = new Suite(start, async () => {
  server.close();
  await broker.remove();
});
const { test } = suite;

/** Returns the address to which the provider sends the browser back. */
async function signInAtProvider(page, account) {
  await page.goto(`${broker.url}?page=topics`);
  await button(page, "Continue with single sign-on").click();
  await page.getByLabel("Account").fill(account);
  const returned = page.waitForRequest((request) => request.url().startsWith(`${broker.url}?`));
  await page.keyboard.press("Enter");
  return (await returned).url();
}

const alertSays = (page, words) => page.getByRole("alert").getByText(words).waitFor();

test("single sign-on gives a group's rights, and a sign-out ends them", async (page) => {
  const returned = await signInAtProvider(page, "ann");
  await status(page, "2 topics");
  assert.equal(page.url(), `${broker.url}?page=topics`);
  assert.equal(await page.getByText("ann", { exact: true }).getAttribute("title"), "Groups: devs");
  assert.doesNotMatch(await page.evaluate(() => document.cookie), /rollway/);
  await button(page, "Sign out").click();
  await button(page, "Continue with single sign-on").waitFor();
  await audit(page, "sign-in");
  await page.goto(returned);
  await alertSays(page, "begun no sign-in");
});

test("single sign-on applies a group's deny", async (page) => {
  await signInAtProvider(page, "tom");
  await status(page, "1 topic");
  await link(page, "orders").waitFor();
});

test("single sign-on shows why the provider has denied it", async (page) => {
  await signInAtProvider(page, "nobody");
  await alertSays(page, "access_denied: no such account");
});

test("a password signs in, also on the Search page", async (page) => {
  await page.goto(`${broker.url}?page=search`);
  await signIn(page, "admin", "wrong");
  await alertSays(page, "the user or the password is wrong");
  assert.equal(await field(page, "User").inputValue(), "admin");
  await signIn(page, "admin", "geheim-ä");
  await button(page, "Sign out").click();
  await field(page, "Password").waitFor();
});
