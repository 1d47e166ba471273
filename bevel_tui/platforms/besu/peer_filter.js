// The allowlist of a Besu node. `allowlist.py` explains the design.
"use strict";
const crypto = require("crypto");
const fs = require("fs");
const net = require("net");

const env = process.env;
const HANDSHAKE_MS = 10000;
const REVIEW_MS = Number(env.REVIEW_MS || 5000);
// A handshake from before EIP-8 begins with the byte 4, so Besu could read a larger one differently.
const LARGEST_HANDSHAKE = 1023;
const connections = new Map();

const ownKey = crypto.createECDH("secp256k1");
ownKey.setPrivateKey(fs.readFileSync(env.KEY_PATH, "utf8").trim().replace(/^0x/, ""), "hex");

// Kubernetes replaces the file when the ConfigMap changes.
function isListed(publicKey) {
  return JSON.parse(fs.readFileSync(env.PEERS_PATH, "utf8")).some((enode) => enode.startsWith("enode://" + publicKey + "@"));
}

// The public key in the first message of RLPx. Besu ends the connection unless the peer has its private key.
// The message is: size (2), temporary key (65), IV (16), ciphertext, MAC (32). It encrypts an RLP list: signature (65), key (64), ...
function readPublicKey(message) {
  const secret = ownKey.computeSecret(message.subarray(2, 67));
  const key = crypto.createHash("sha256").update(Buffer.from([0, 0, 0, 1])).update(secret).digest().subarray(0, 16);
  const content = crypto.createDecipheriv("aes-128-ctr", key, message.subarray(67, 83)).update(message.subarray(83, -32));
  return /^f8..b841.{130}b840(.{128})/.exec(content.toString("hex"))[1];
}

function forward(peer, publicKey, received) {
  const node = net.connect({ host: "127.0.0.1", port: env.NODE_PORT, noDelay: true });
  connections.set(peer, publicKey);
  node.on("error", () => node.destroy()).on("close", () => peer.destroy());
  peer.on("close", () => node.destroy());
  node.write(received);
  peer.pipe(node).pipe(peer);
}

function accept(peer) {
  const timer = setTimeout(() => peer.destroy(), HANDSHAKE_MS);
  let received = Buffer.alloc(0);
  peer.on("error", () => peer.destroy()).on("close", () => connections.delete(peer));
  peer.on("data", function readHandshake(part) {
    received = Buffer.concat([received, part]);
    const size = received.length < 2 ? LARGEST_HANDSHAKE : received.readUInt16BE(0);
    if (size <= LARGEST_HANDSHAKE && received.length < 2 + size) {
      return;
    }
    peer.off("data", readHandshake);
    clearTimeout(timer);
    try {
      const publicKey = readPublicKey(received.subarray(0, size <= LARGEST_HANDSHAKE ? 2 + size : 0));
      if (isListed(publicKey)) {
        return forward(peer, publicKey, received);
      }
      console.log("refused node " + publicKey.slice(0, 16) + ": it is not in ConfigMap besu-peers");
    } catch (error) {
      // not RLPx, or not meant for this node
    }
    peer.destroy();
  });
}

function closeUnlisted() {
  connections.forEach((publicKey, peer) => isListed(publicKey) || peer.destroy());
}

process.on("SIGTERM", () => process.exit(0));
setInterval(closeUnlisted, REVIEW_MS);
const server = net.createServer({ noDelay: true }, accept);
server.listen(env.PORT, env.POD_IP, () => console.log("listening on port " + server.address().port));
