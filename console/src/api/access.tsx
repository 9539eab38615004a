// What the user may do, so that a page offers nothing else. The broker decides all the same.
import { type ComponentChildren, createContext } from "preact";
import { useContext } from "preact/hooks";
import { type Polled, usePoll } from "./poll";
import type { Access } from "./types";

const PAUSE_MS = 3000;

/** An operation of ACLs on the cluster, or on the topic or group of the nearest `Scope`. */
export type Right = `${"cluster" | "topic" | "group"}:${string}`;

export const AccessContext = createContext<Access | undefined>(undefined);

export const useAccess = () => useContext(AccessContext);

export const usePolledAccess = (on: { topic?: string; group?: string } = {}) =>
  usePoll("GetAccess", on, () => PAUSE_MS);

/** Whether one of the rights is given. */
export const allows = (access: Access | undefined, ...rights: Right[]) =>
  rights.some((right) => {
    const [kind, operation = ""] = right.split(":");
    return access?.[kind as "cluster" | "topic" | "group"].includes(operation);
  });

export const useMay = (...rights: Right[]) => allows(useAccess(), ...rights);

/** For the end of a sentence which says that there are none. ACLs may hide some. */
export const useIfVisible = (): string => (useAccess()?.enforced ? " that you may see" : "");

interface Props {
  topic?: string;
  group?: string;
  /** Shown until the rights are known. */
  meanwhile?: (polled: Polled<Access>) => ComponentChildren;
  children: ComponentChildren;
}

/** Outside of one, a right on topics or groups is given if there is any on which it is. */
export function Scope({ topic, group, meanwhile, children }: Props) {
  const polled = usePolledAccess({ topic, group });
  return (
    <AccessContext.Provider value={polled.answer}>
      {polled.answer ? children : meanwhile?.(polled)}
    </AccessContext.Provider>
  );
}
