// The frame: navigation, the cluster's health, and the page that the address names.
import { type ComponentChildren, render } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import "./style.css";
import "./pages/pages.css";
import "./search/search.css";
import { type Address, Link, useAddress } from "./address";
import { AccessContext, allows, type Right, Scope, usePolledAccess } from "./api/access";
import { failureOf, rejections } from "./api/call";
import { ClusterContext, type Polled, usePoll } from "./api/poll";
import { returnFromProvider, useSession } from "./api/session";
import type { Access, Cluster } from "./api/types";
import { Alerts } from "./pages/alerts";
import { Clients } from "./pages/clients";
import { GroupPage } from "./pages/group";
import { Groups } from "./pages/groups";
import { NodePage } from "./pages/node";
import { Nodes } from "./pages/nodes";
import { Overview } from "./pages/overview";
import { Closed, Elsewhere } from "./pages/reach";
import { Security } from "./pages/security";
import { SignIn, Who } from "./pages/sign-in";
import { TopicPage } from "./pages/topic";
import { Topics } from "./pages/topics";
import { SchemasPage } from "./schemas/page";
import { SearchPage } from "./search/page";
import { counted } from "./ui/format";
import { Badge, Loaded, Title } from "./ui/page";

const CONSOLES_PAUSE_MS = 10000;

/** A page is offered to who has one of its rights. */
const PAGES: Record<string, { name: string; needs?: Right[] }> = {
  overview: { name: "Overview", needs: ["cluster:describe"] },
  topics: { name: "Topics" },
  schemas: { name: "Schemas", needs: ["topic:describe"] },
  groups: { name: "Groups", needs: ["group:describe", "cluster:describe"] },
  search: { name: "Search", needs: ["topic:read"] },
  alerts: { name: "Alerts", needs: ["topic:read"] },
  clients: { name: "Clients", needs: ["cluster:describe"] },
  nodes: { name: "Nodes", needs: ["cluster:describe"] },
  security: { name: "Security", needs: ["cluster:describe", "cluster:describe-configs"] },
};

/** Search and Alerts also work where no other call is let in. */
function isOffered(page: string, access?: Access) {
  const needs = PAGES[page]?.needs;
  if (!access) return ["overview", "search", "alerts"].includes(page);
  return !needs || allows(access, ...needs);
}

const waiting = (polled: Polled<Access>) => <Loaded from={polled}>{() => null}</Loaded>;

function Page({ page, topic, group, node, tab }: Address) {
  if (page === "topics" && topic)
    return (
      <Scope topic={topic} meanwhile={waiting}>
        <TopicPage topic={topic} tab={tab} />
      </Scope>
    );
  if (page === "groups" && group)
    return (
      <Scope group={group} meanwhile={waiting}>
        <GroupPage group={group} tab={tab} />
      </Scope>
    );
  if (page === "topics") return <Topics />;
  if (page === "schemas") return <SchemasPage />;
  if (page === "groups") return <Groups tab={tab} />;
  if (page === "clients") return <Clients />;
  if (page === "nodes") return node ? <NodePage id={Number(node)} tab={tab} /> : <Nodes />;
  return page === "security" ? <Security tab={tab} /> : <Overview />;
}

function Content({ address, access }: { address: Address; access: Polled<Access> }) {
  const { page = "" } = address;
  const { answer, failure } = access;
  if (failure && !answer) return <Closed failure={failure} />;
  if (!answer) return <p class="empty">Loading…</p>;
  if (isOffered(page, answer)) return <Page {...address} />;
  return (
    <>
      <Title text={PAGES[page]?.name ?? ""} />
      <p class="empty card">You do not have permission to see this page.</p>
    </>
  );
}

function Health({ cluster: { problems, warnings } }: { cluster: Cluster }) {
  return (
    <>
      <Link to={{ page: "overview" }}>
        <Badge tone={problems.length ? "bad" : "good"}>
          {problems.length ? counted(problems.length, "problem") : "Healthy"}
        </Badge>
      </Link>
      {warnings.length > 0 && (
        <Link to={{ page: "overview" }}>
          <Badge tone="warn">{counted(warnings.length, "warning")}</Badge>
        </Link>
      )}
    </>
  );
}

const ReadOnly = ({ why }: { why: string }) => (
  <p class="read-only dim">
    <span class="tag">read-only</span>{" "}
    {why.includes("rollway.http.rpc.read.only") ? (
      <>
        This node rejects all changes, because <code>rollway.http.rpc.read.only</code> is set.
      </>
    ) : (
      <>
        Changes need a login or <code>rollway.http.rpc.token</code>, which Compose takes from{" "}
        <code>CONSOLE_PASSWORD</code>.
      </>
    )}
  </p>
);

function Frame(props: {
  page?: string;
  access: Polled<Access>;
  cluster: Polled<Cluster>;
  who: ComponentChildren;
}) {
  const { answer: access } = props.access;
  const { answer: cluster, failure } = props.cluster;
  const isLost = (failure ?? props.access.failure)?.code === "unavailable";
  const consoles = usePoll("ListConsoles", access ? {} : null, () => CONSOLES_PAUSE_MS);
  return (
    <header class="frame">
      <span class="brand">Rollway</span>
      <nav aria-label="Pages">
        {Object.entries(PAGES)
          .filter(([page]) => isOffered(page, access))
          .map(([page, { name }]) => (
            <Link key={page} to={{ page }} current={page === props.page}>
              {name}
            </Link>
          ))}
      </nav>
      <div class="health" aria-live="polite">
        {props.who}
        {isLost ? (
          <Badge tone="bad">Unreachable</Badge>
        ) : (
          cluster && !failure && <Health cluster={cluster} />
        )}
      </div>
      <div id="notices" aria-live="polite" />
      {access?.whyNoChanges && <ReadOnly why={access.whyNoChanges} />}
      {access && isLost && (
        <Elsewhere node={access.nodeId} consoles={consoles.answer?.consoles ?? []} />
      )}
    </header>
  );
}

/** "/" goes to the page's filter or query. */
function onKeyDown(event: KeyboardEvent) {
  const isTyping = (event.target as Element).closest("dialog, input, select, textarea");
  if (event.key !== "/" || isTyping || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  document.getElementById("query")?.focus();
}

/** Whether Search or Alerts, which have a setting of their own, have asked for credentials. */
function useOwnRejection(page?: string) {
  const [rejectedAt, setRejectedAt] = useState<string>();
  useEffect(() => {
    const note = (event: Event) => {
      if (!(event as CustomEvent<string>).detail.startsWith("rollway.v1.")) setRejectedAt(page);
    };
    rejections.addEventListener("unauthenticated", note);
    return () => rejections.removeEventListener("unauthenticated", note);
  }, [page]);
  return rejectedAt === page;
}

/** `problem` is why the sign-in at the identity provider has failed. */
function App({ problem }: { problem?: string }) {
  const session = useSession();
  const access = usePolledAccess();
  const mayDescribe = allows(access.answer, "cluster:describe");
  const wanted = useAddress();
  const skipsOverview = wanted.page === "overview" && access.answer && !mayDescribe;
  const address = skipsOverview ? { ...wanted, page: "topics" } : wanted;
  const { page, topic, group, node, subject, id } = address;
  const isWatched = page === "overview" || page === "nodes";
  const cluster = usePoll("GetCluster", mayDescribe ? {} : null, () => (isWatched ? 700 : 3000));
  const place = [page, topic, group, node, subject, id].join("/");
  const [signsInAt, setSignsInAt] = useState(problem && JSON.stringify(wanted));
  const isRejected = useOwnRejection(page);
  const signsIn =
    signsInAt === JSON.stringify(wanted) ||
    (page === "search" || page === "alerts"
      ? isRejected && !!access.failure
      : access.failure?.code === "unauthenticated");
  const who = (access.answer ?? access.failure) && (
    <Who
      access={access.failure?.code === "unauthenticated" ? undefined : access.answer}
      session={session}
      onSignIn={signsIn ? undefined : () => setSignsInAt(JSON.stringify(wanted))}
    />
  );
  const main = useRef<HTMLElement>(null);
  // A link that was followed is gone with its page, and the keyboard would start at the top again.
  useEffect(() => {
    if (document.activeElement === document.body) main.current?.focus();
  }, [place]);
  return (
    <AccessContext.Provider value={access.answer}>
      <ClusterContext.Provider value={cluster}>
        <Frame page={page} access={access} cluster={cluster} who={who} />
        {signsIn ? (
          <main class="page">
            <SignIn session={session} problem={problem} />
          </main>
        ) : page === "search" ? (
          <SearchPage />
        ) : (
          <main key={place} ref={main} class="page" tabIndex={-1}>
            {page === "alerts" ? <Alerts /> : <Content address={address} access={access} />}
          </main>
        )}
      </ClusterContext.Provider>
    </AccessContext.Provider>
  );
}

addEventListener("keydown", onKeyDown);
void returnFromProvider()
  .then(
    () => undefined,
    (error) => failureOf(error).message,
  )
  .then((problem) =>
    render(<App problem={problem} />, document.getElementById("app") as HTMLElement),
  );
