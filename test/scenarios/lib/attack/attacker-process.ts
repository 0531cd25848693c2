import { createInterface } from "node:readline";
import { hexToBytes } from "@quorate/core";
import { createVoteSigner } from "@quorate/crypto-sodium";
import type {
  AttackerAnswers,
  AttackerCommand,
  AttackerReply,
  AttackerRequest,
} from "./attacker-protocol.ts";
import { arm, fire, siege } from "./flood.ts";
import { RawPeer } from "./raw-peer.ts";
import { framed, toJson } from "./wire.ts";

/**
 * The attacker's program: any number of identities on real libp2p, which do as they are told.
 * Requests come as JSON lines on stdin, each is answered with one on stdout; it ends with its stdin.
 */

const peers = new Map<string, RawPeer>();
const armed = new Map<string, readonly Uint8Array[]>();

function peerOf(name: string): RawPeer {
  const peer = peers.get(name);
  if (peer === undefined) throw new Error(`no peer ${name} is open`);
  return peer;
}

const bytesOf = (base64: string): Uint8Array => Uint8Array.from(Buffer.from(base64, "base64"));

async function perform(command: AttackerCommand): Promise<AttackerAnswers[keyof AttackerAnswers]> {
  switch (command.do) {
    case "open": {
      await peers.get(command.peer)?.close();
      const { listen } = command;
      const peer = await RawPeer.open({ seed: hexToBytes(command.seedHex), listen });
      peers.set(command.peer, peer);
      return { peerId: peer.node.peerId.toString(), addresses: peer.addresses };
    }
    case "connect": {
      const peer = peerOf(command.peer);
      const outcomes = await Promise.all(
        command.addresses.map((a) => peer.connect(a, command.topics, command.timeoutMs)),
      );
      return { outcomes };
    }
    case "send": {
      const peer = peerOf(command.peer);
      const atMs = Date.now();
      let sent = 0;
      for (const rpc of command.rpcs)
        sent = Math.max(sent, peer.write(command.to, framed(bytesOf(rpc))));
      if (command.raw !== undefined) sent = peer.write(command.to, bytesOf(command.raw));
      return { sent, atMs };
    }
    case "arm": {
      const signer = createVoteSigner(hexToBytes(command.seedHex));
      const rpcs = arm(signer, command);
      armed.set(command.peer, rpcs);
      return { armed: command.count };
    }
    case "fire":
      return fire(peerOf(command.peer), armed.get(command.peer) ?? [], command);
    case "siege":
      return siege(command);
    case "heard":
      return { messages: peerOf(command.peer).heard.map(toJson) };
    case "links":
      return { admitted: peerOf(command.peer).admitted };
    case "close": {
      const peer = peerOf(command.peer);
      peers.delete(command.peer);
      await peer.close();
      return { closed: true };
    }
    default:
      return command satisfies never;
  }
}

const say = (reply: AttackerReply): void => {
  process.stdout.write(`${JSON.stringify(reply)}\n`);
};

async function answer(request: AttackerRequest): Promise<void> {
  try {
    say({ id: request.id, answer: await perform(request) });
  } catch (error) {
    say({ id: request.id, failed: error instanceof Error ? error.message : String(error) });
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const request: AttackerRequest = JSON.parse(line);
  // Not awaited: a flood goes on while other commands are carried out.
  void answer(request);
}
process.exit(0);
