// The last ten minutes, as the nodes remember them.
import { useMemo } from "preact/hooks";
import { ratesOf, timesOf, useTopicHistory } from "../api/history";
import { usePoll } from "../api/poll";
import { type Answers, type NodeTraffic, numberOf } from "../api/types";
import { LineChart } from "../ui/chart";
import { short, size, UNKNOWN } from "../ui/format";
import { Loaded } from "../ui/page";

const SPAN_MS = 60000;

type Step = NodeTraffic["steps"][number];

/** The nodes' steps end at different moments, so they are matched by their age. */
function linesOf({ stepMs, nodes }: Answers["GetTraffic"]) {
  const longest = nodes.reduce<Step[]>((a, { steps }) => (steps.length > a.length ? steps : a), []);
  const stepOf = ({ steps }: NodeTraffic, i: number) => steps[steps.length - longest.length + i];
  const rate = (name: string, field: keyof Step) => ({
    name,
    values: longest.map(
      (_, i) =>
        (1000 * nodes.reduce((n, node) => n + Number(stepOf(node, i)?.[field] ?? 0), 0)) / stepMs,
    ),
  });
  const free = nodes.map((node) => ({
    name: `node ${node.node}`,
    values: longest.map((_, i) => numberOf(stepOf(node, i)?.freeBytes)),
  }));
  const least = longest.map((_, i) => Math.min(...free.map(({ values }) => values[i] ?? Infinity)));
  // Nodes that started together differ by a step or two.
  const younger = nodes.filter(({ steps }) => steps.length < longest.length - 2);
  return {
    times: longest.map(({ endMs }) => Number(endMs)),
    records: [rate("", "recordsIn")],
    bytes: [rate("in", "bytesIn"), rate("out", "bytesOut")],
    free: [{ name: "", values: least.map((n) => (n < Infinity ? n : undefined)) }],
    gaps: younger.map(({ node }) => `Node ${node} counts only since it was started.`),
  };
}

const perSecond = (format: (n: number) => string) => (n?: number) =>
  n === undefined ? UNKNOWN : `${format(n)}/s`;

export function Traffic() {
  const { answer, failure } = usePoll("GetTraffic");
  const lines = useMemo(() => answer && linesOf(answer), [answer]);
  if (!answer || !lines) return <p class="dim">{failure?.message}</p>;
  const common = { times: lines.times, span: SPAN_MS };
  const remarks = [
    ...answer.missing.map((id) => `Node ${id} is not included: it does not respond.`),
    ...lines.gaps,
  ];
  const disk = answer.nodes.length > 1 ? "Least free disk space" : "Free disk space";
  return (
    <section>
      <div class="charts">
        <LineChart
          title="Records written"
          series={lines.records}
          format={perSecond(short)}
          {...common}
        />
        <LineChart title="Traffic" series={lines.bytes} format={perSecond(size)} {...common} />
        <LineChart title={disk} series={lines.free} format={size} {...common} />
      </div>
      {remarks.length > 0 && <p class="dim">{remarks.join(" ")}</p>}
    </section>
  );
}

export function TopicTraffic({ topic }: { topic: string }) {
  const history = useTopicHistory(topic);
  const counts = history.byName.get(topic);
  return (
    <Loaded from={history}>
      {({ steps }) => {
        const common = { times: timesOf(steps), span: SPAN_MS };
        const records = [{ name: "", values: ratesOf(steps, counts?.recordsIn) }];
        const bytes = [
          { name: "in", values: ratesOf(steps, counts?.bytesIn) },
          { name: "out", values: ratesOf(steps, counts?.bytesOut) },
        ];
        return (
          <section>
            <div class="charts">
              <LineChart
                title="Records written"
                series={records}
                format={perSecond(short)}
                {...common}
              />
              <LineChart title="Traffic" series={bytes} format={perSecond(size)} {...common} />
            </div>
            <p class="dim">
              Up to ten minutes, in steps of {steps.stepMs / 1000} seconds.
              {steps.incomplete.map((id) => ` Some traffic of node ${id} is missing.`)}
            </p>
          </section>
        );
      }}
    </Loaded>
  );
}
