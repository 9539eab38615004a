// The address is the state: all that a page shows follows from the parameters of the URL.
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";

export type Address = Record<string, string | undefined>;

const changes = new EventTarget();
const changed = () => changes.dispatchEvent(new Event("change"));
addEventListener("popstate", changed);

export function readAddress(): Address {
  const address: Address = Object.fromEntries(new URLSearchParams(location.search));
  // Links to a search need not name their page.
  const isSearch = ["q", "range", "live", "at"].some((key) => key in address);
  return { page: isSearch ? "search" : "overview", ...address };
}

export function hrefOf(address: Address) {
  const given = Object.entries(address).filter((entry): entry is [string, string] => !!entry[1]);
  return new URL(`?${new URLSearchParams(given)}`, location.href).href;
}

/** Goes to another place; Back returns. */
export function visit(address: Address) {
  history.pushState(null, "", hrefOf(address));
  changed();
}

export function replace(address: Address) {
  history.replaceState(null, "", hrefOf(address));
  changed();
}

/** Changes a detail of this place, such as a filter. */
export const amend = (change: Address) => replace({ ...readAddress(), ...change });

export function useAddress() {
  const [address, setAddress] = useState(readAddress);
  useLayoutEffect(() => {
    const update = () => setAddress(readAddress());
    changes.addEventListener("change", update);
    return () => changes.removeEventListener("change", update);
  }, []);
  return address;
}

export function Link(props: { to: Address; current?: boolean; children: ComponentChildren }) {
  const follow = (event: MouseEvent) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    visit(props.to);
  };
  return (
    <a href={hrefOf(props.to)} aria-current={props.current ? "page" : undefined} onClick={follow}>
      {props.children}
    </a>
  );
}
