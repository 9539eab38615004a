// What is shown when the page cannot get at its node: it is not let in, or the node has gone.
import { Link } from "../address";
import type { Failure } from "../api/call";
import type { Console } from "../api/types";
import { printable } from "../ui/format";
import { Problems, Title } from "../ui/page";

const TurnOn = () => (
  <section class="card steps">
    <h2>The node is running, and its console is off</h2>
    <p>To use it from the node's own machine, add these settings and restart the node:</p>
    <pre>{"rollway.http.rpc=local\nrollway.http.search=local"}</pre>
    <p>
      Other machines need <code>on</code> in both, and a login: users, or a password in{" "}
      <code>rollway.http.rpc.token</code> and <code>rollway.http.search.token</code>.{" "}
      <Link to={{ page: "search" }}>Search</Link> needs only its own setting.
    </p>
  </section>
);

const ComeLocally = () => (
  <section class="card steps">
    <h2>This console is open only to the node's own machine</h2>
    <p>Forward its port to your machine in one of these ways, and open http://localhost:9644/:</p>
    <pre>
      {`ssh -L 9644:localhost:9644 ${location.hostname}\nkubectl port-forward service/rollway 9644`}
    </pre>
    <p>
      Or open it to all authenticated users: set <code>rollway.http.rpc</code> and{" "}
      <code>rollway.http.search</code> to <code>on</code>, with users or a password in their{" "}
      <code>.token</code> settings.
    </p>
  </section>
);

/** In the place of a page, while no call has been answered. */
export function Closed({ failure: { message } }: { failure: Failure }) {
  const advice =
    (message.includes("turned off") && <TurnOn />) ||
    (message.includes("own machine") && <ComeLocally />);
  return (
    <>
      <Title text="Console" />
      {advice || <Problems problems={[message]} />}
    </>
  );
}

/** A page may call only its own node, so it cannot find out which of the others is alive. */
export function Elsewhere({ node, consoles }: { node: number; consoles: Console[] }) {
  const others = consoles.filter((other) => other.node !== node);
  const linked = others.filter(({ url }) => /^https?:\/\//.test(url));
  const hosts = others.map(({ host }) => printable(host)).join(", ");
  return (
    <p class="lost">
      <b>Node {node}, which serves this page, does not respond.</b> The page resumes when the node
      is back.
      {linked.length > 0 && " Or open it at another node: "}
      {linked.map((other) => (
        <a href={other.url + location.search}>Node {other.node}</a>
      ))}
      {!linked.length && hosts && ` Or forward the port of another node to your machine: ${hosts}.`}
    </p>
  );
}
