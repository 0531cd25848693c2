import {
  type AbortOptions,
  type Diagnosis,
  type MemberFault,
  untilAborted,
} from "@quorate/core/ports";
import { hexId, type Member } from "../client/choose-cluster.ts";
import type { EtcdHosts } from "../client/etcd-hosts.ts";
import { isWithoutUsers, reasonOf } from "../client/store-error.ts";
import { type HostFailure, type Survey, surveyAll } from "../client/survey.ts";
import type { LoadBalancers } from "./load-balancers.ts";
import { advertisedUrls } from "./members.ts";

/** Lists the faults of etcd's members, the most urgent first. It writes nothing to etcd. */
export async function findMemberFaults(
  hosts: EtcdHosts,
  balancers: LoadBalancers,
  { signal }: AbortOptions = {},
): Promise<readonly MemberFault[]> {
  const survey = await untilAborted(surveyAll(hosts.endpoints, hosts.expectation), signal);
  await hosts.review(survey);
  const running = await untilAborted(findRunning(hosts, survey), signal);
  const [first] = survey.chosen;
  const stopsWork = first === undefined;
  const strays = survey.strays.map(({ url, reason }) =>
    fault("etcd-stray", `${hostOf(url)} is not used: it ${reason}`, stopsWork),
  );
  if (first === undefined) return [...strays, ...outageOf(survey, running)];
  const members = first.identity.members ?? [];
  const memberAt = (url: string) =>
    members.find((member) => advertisedUrls(member, first.url).includes(url));
  const failed = survey.failures.map((failure) => {
    const member = memberAt(failure.url);
    const host = hostOf(failure.url);
    const subject = member === undefined ? host : `member ${nameOf(member)} at ${host}`;
    const { diagnosis, reason } = causeOf(failure, running);
    // The other members have accepted this login, so a member that has no users is not part of the
    // same cluster.
    if (isWithoutUsers(failure.error))
      return fault("etcd-stray", `${subject} is not used: it lacks the cluster's users`, false);
    if (member?.isLearner === true)
      return fault(
        diagnosis,
        `${subject} is a learner, and is not used until it is promoted`,
        false,
      );
    return fault(diagnosis, `${subject} does not answer (${reason})`, false);
  });
  const accountedFor = new Set([
    ...survey.chosen.map(({ identity }) => identity.memberId),
    ...hosts.urls.map((url) => memberAt(url)?.id),
  ]);
  // Skip learners (non-voting etcd members). They serve no clients, so `etcd.hosts` should not list
  // them.
  const missing = members.filter(({ id, isLearner }) => !isLearner && !accountedFor.has(id));
  // An address that no member advertises may be a load balancer in front of the missing members.
  const unadvertised =
    missing.length === 0 ? [] : survey.chosen.filter(({ url }) => !memberAt(url));
  const isBalancer = await untilAborted(
    Promise.all(unadvertised.map((host) => balancers.includes(host))),
    signal,
  );
  // A failing host may be one of the missing members, under a name that the member does not
  // advertise.
  const unmatched = [...survey.failures, ...survey.strays].filter(({ url }) => !memberAt(url));
  const isComplete = missing.length === 0 || isBalancer.includes(true);
  const unlisted = isComplete ? [] : [unlistedFault(missing, unmatched.length)];
  const alarms = await untilAborted(readAlarms(hosts, first.url, members), signal);
  const outdated =
    survey.doubt === undefined ? [] : [fault("etcd-outdated-hosts", `etcd ${survey.doubt}`, false)];
  return [...alarms, ...strays, ...outdated, ...failed, ...unlisted];
}

const fault = (diagnosis: string, text: string, stopsWork: boolean): MemberFault => ({
  diagnosis,
  text,
  stopsWork,
});

/**
 * The hosts whose requests timed out although their etcd process is running, as happens without a
 * quorum.
 */
async function findRunning({ endpoints }: EtcdHosts, { failures }: Survey): Promise<string[]> {
  const slow = endpoints.filter(({ url }) =>
    failures.some((failure) => failure.url === url && failure.error.code === "TIMEOUT"),
  );
  const isRunning = await Promise.all(slow.map((endpoint) => endpoint.isRunning()));
  return slow.filter((_, index) => isRunning[index]).map(({ url }) => url);
}

/** Describes why the hosts fail, for the case that no etcd cluster is usable. */
function outageOf({ failures, strays }: Survey, running: readonly string[]): MemberFault[] {
  const causes = failures.map((failure) => ({ url: failure.url, ...causeOf(failure, running) }));
  if (causes.length === 0) return [];
  const list = causes.map(({ url, reason }) => `${hostOf(url)} (${reason})`).join(", ");
  // Prefer the diagnosis of a member that answered with an error, which says more than an offline
  // one.
  const telling = causes.find(({ diagnosis }) => diagnosis !== "etcd-unreachable");
  const which = strays.length === 0 ? "no endpoint" : "no other endpoint";
  return [fault(telling?.diagnosis ?? "etcd-unreachable", `${which} answers: ${list}`, true)];
}

/**
 * Diagnoses a host's failure. A member without a quorum times out just like an unreachable one, so
 * `running` tells the two apart. It does not prove a lost quorum, because an overloaded member
 * times out too.
 */
function causeOf({ url, error }: HostFailure, running: readonly string[]) {
  if (error.diagnosis === "etcd-no-quorum")
    return { diagnosis: "etcd-no-quorum", reason: "it runs, but has no quorum" };
  if (running.includes(url))
    return { diagnosis: "etcd-no-quorum", reason: "it runs, but has no quorum or is too slow" };
  // Use a fixed text, because gRPC's timeout message differs at each poll.
  const reason = error.code === "TIMEOUT" ? "timeout" : reasonOf(error);
  return { diagnosis: error.diagnosis ?? "etcd-unreachable", reason };
}

function unlistedFault(missing: readonly Member[], unmatchedHosts: number): MemberFault {
  const describe = (member: Member): string => {
    const [url] = member.clientUrls;
    return `${nameOf(member)} (${url === undefined ? "added, but not started" : printable(url)})`;
  };
  const list = `${missing.length === 1 ? "member" : "members"} ${missing.map(describe).join(", ")}`;
  const text =
    unmatchedHosts === 0 ? `etcd.hosts lacks ${list}` : `no address in etcd.hosts leads to ${list}`;
  return fault("etcd-unlisted", text, false);
}

/** An alarm at any member stops all writes of the cluster. */
async function readAlarms(hosts: EtcdHosts, url: string, members: readonly Member[]) {
  const endpoint = hosts.endpoints.find((one) => one.url === url);
  const reply = await endpoint
    ?.call((c, call) => c.maintenance.alarm({ action: "Get" }, call), hosts.requestTimeoutMs)
    // Ignore the error: this user may not list alarms, or the member has just failed. A failing
    // write still reports the alarm.
    .catch(() => undefined);
  const alarms = reply?.alarms ?? [];
  const faultOf = (alarm: string, diagnosis: Diagnosis, state: string): MemberFault[] =>
    alarms
      .filter((one) => one.alarm.toUpperCase() === alarm)
      .map(({ memberID }) => {
        const member = members.find(({ id }) => id === memberID);
        const name = member === undefined ? hexId(memberID) : nameOf(member);
        return fault(diagnosis, `member ${name} is ${state} (${alarm})`, true);
      });
  return [
    ...faultOf("CORRUPT", "etcd-corrupt", "corrupt"),
    ...faultOf("NOSPACE", "etcd-full", "full"),
  ];
}

const hostOf = (url: string): string => url.replace(/^https?:\/\//, "");

const nameOf = ({ id, name }: Member): string => (name === "" ? hexId(id) : printable(name));

/**
 * Strips control characters and limits the length, because etcd's operator chooses these texts and
 * they are printed to terminals.
 */
const printable = (text: string): string => text.replace(/\p{C}/gu, " ").slice(0, 100);
