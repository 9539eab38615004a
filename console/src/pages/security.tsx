// Users, the ACLs that say what they may do, their quotas, and the limits of topic prefixes.
import { allows, useAccess } from "../api/access";
import { call } from "../api/call";
import { usePoll } from "../api/poll";
import type { Acl, Answers, User } from "../api/types";
import { Action, Choice, Field, type Values } from "../ui/action";
import { printable } from "../ui/format";
import { Badge, Loaded, Tabs, Title } from "../ui/page";
import { type Column, Filter, Table, useFiltered } from "../ui/table";
import { Limits } from "./limits";
import { Quotas } from "./quotas";

const RESOURCE_TYPES = ["topic", "group", "transactional-id", "cluster"];
const OPERATIONS = [
  "read",
  "write",
  "describe",
  "create",
  "delete",
  "alter",
  "describe-configs",
  "alter-configs",
  "idempotent-write",
  "cluster-action",
  "all",
];

function SetUser() {
  const set = async ({ user, password }: Values) => {
    await call("SetUser", { user, password });
    return `Saved the password of ${user}.`;
  };
  return (
    <Action
      label="Set user"
      needs="cluster:alter"
      title="Add a user, or change a password"
      submit="Save"
      primary
      run={set}
    >
      <Field label="Name" name="user" required />
      <Field
        label="Password"
        name="password"
        type="password"
        autocomplete="new-password"
        required
      />
    </Action>
  );
}

function DeleteUser({ user }: { user: string }) {
  const remove = async () => {
    await call("DeleteUser", { user });
    return `Deleted ${user}.`;
  };
  return (
    <Action
      label={`Delete ${user}`}
      needs="cluster:alter"
      text="Delete"
      submit="Delete"
      confirm={user}
      run={remove}
    >
      <p>The user can no longer log in. The ACLs with this name stay.</p>
    </Action>
  );
}

const USER_COLUMNS: Column<User>[] = [
  { name: "User", key: ({ name }) => name, cell: ({ name }) => printable(name) },
  { name: "Mechanisms", cell: ({ mechanisms }) => mechanisms.join(", ") },
  { name: "Actions", class: "actions", width: 90, cell: ({ name }) => <DeleteUser user={name} /> },
];

const Users = ({ users }: { users: User[] }) => (
  <>
    <div class="tools">
      <Filter label="Filter users" />
      <SetUser />
    </div>
    <Table
      label="Users"
      columns={USER_COLUMNS}
      rows={useFiltered(users, ({ name }) => name)}
      idOf={({ name }) => name}
      empty={users.length ? "No user has such a name." : "There are no users with a password."}
    />
  </>
);

const resourceOf = (acl: Acl) =>
  `${acl.resourceType} ${acl.prefix ? "beginning with " : ""}${acl.resource}`;

const sentenceOf = (acl: Acl) =>
  `${acl.deny ? "deny" : "allow"} ${acl.principal} ${acl.operation} on ${resourceOf(acl)}`;

function CreateAcl() {
  const create = async ({ permission, ...rest }: Values) => {
    const typed = { ...rest, deny: permission === "Deny" };
    const { acl } = await call("CreateAcl", { acl: typed, typed: true });
    return `Added: ${sentenceOf(acl)}.`;
  };
  return (
    <Action label="Add ACL" needs="cluster:alter" submit="Add" primary run={create}>
      <Field label="Principal" name="principal" placeholder="alice, * or Group:devs" required />
      <Choice label="Permission" name="permission" options={["Allow", "Deny"]} />
      <Choice label="Operation" name="operation" options={OPERATIONS} />
      <Choice label="Resource type" name="resourceType" options={RESOURCE_TYPES} />
      <Field
        label="Resource name"
        name="resource"
        placeholder="orders, shop.* for a prefix, or * for all; none for the cluster"
      />
      <Field label="From host" name="host" defaultValue="*" required />
    </Action>
  );
}

function DeleteAcl({ acl }: { acl: Acl }) {
  const remove = async () => {
    await call("DeleteAcl", { acl });
    return `Deleted: ${sentenceOf(acl)}.`;
  };
  return (
    <Action
      label={`Delete: ${sentenceOf(acl)}`}
      needs="cluster:alter"
      title="Delete this ACL"
      text="Delete"
      submit="Delete"
      confirm={acl.principal}
      run={remove}
    >
      <p>{printable(sentenceOf(acl))}</p>
    </Action>
  );
}

const ACL_COLUMNS: Column<Acl>[] = [
  { name: "Principal", key: (acl) => acl.principal, cell: (acl) => printable(acl.principal) },
  {
    name: "Permission",
    cell: ({ deny, operation }) => (
      <Badge tone={deny ? "bad" : "good"}>
        {deny ? "Deny" : "Allow"} {operation}
      </Badge>
    ),
  },
  {
    name: "Resource",
    key: resourceOf,
    cell: (acl) => (
      <>
        {printable(resourceOf(acl))}{" "}
        {acl.warning && <span class="refused">May not work as intended: {acl.warning}</span>}
      </>
    ),
  },
  { name: "Host", class: "wide", width: 140, cell: ({ host }) => printable(host) },
  { name: "Actions", class: "actions", width: 90, cell: (acl) => <DeleteAcl acl={acl} /> },
];

function Acls({ enforced, acls }: Answers["ListAcls"]) {
  const shown = useFiltered(acls, sentenceOf);
  if (!enforced)
    return (
      <p class="empty card">
        ACLs are off, so whoever can connect may do everything. <code>rollway secure</code> sets up
        TLS, authentication and ACLs.
      </p>
    );
  return (
    <>
      <div class="tools">
        <Filter label="Filter ACLs" />
        <CreateAcl />
      </div>
      <Table
        label="ACLs"
        columns={ACL_COLUMNS}
        rows={shown}
        idOf={(acl) => JSON.stringify(acl)}
        empty={acls.length ? "No ACL matches." : "There are no ACLs."}
      />
    </>
  );
}

const UsersTab = () => <Loaded from={usePoll("ListUsers")}>{(list) => <Users {...list} />}</Loaded>;
const AclsTab = () => <Loaded from={usePoll("ListAcls")}>{(list) => <Acls {...list} />}</Loaded>;
const QuotasTab = () => (
  <Loaded from={usePoll("ListQuotas")}>{(list) => <Quotas {...list} />}</Loaded>
);
const LimitsTab = () => (
  <Loaded from={usePoll("ListLimits")}>{(list) => <Limits {...list} />}</Loaded>
);

const TABS = { "": UsersTab, acls: AclsTab, quotas: QuotasTab, limits: LimitsTab };

export function Security({ tab: wanted = "" }: { tab?: string }) {
  const access = useAccess();
  const tabs = {
    ...(allows(access, "cluster:describe") && { "": "Users", acls: "ACLs" }),
    ...(allows(access, "cluster:describe-configs") && { quotas: "Quotas", limits: "Limits" }),
  };
  const tab = Object.hasOwn(tabs, wanted) ? wanted : Object.keys(tabs)[0];
  const Tab = TABS[(tab ?? "") as keyof typeof TABS];
  return (
    <>
      <Title text="Security" />
      <Tabs at={{ page: "security" }} tabs={tabs} tab={tab} />
      <Tab />
    </>
  );
}
