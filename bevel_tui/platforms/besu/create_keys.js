// Creates the keys of Besu nodes and their genesis with Node.js alone. It takes the options that Bevel's charts give to
// quorum-genesis-tool, and writes the files that they read. The last line of its output names their folder.
"use strict";
const crypto = require("crypto");
const fs = require("fs");
const path = require("path");

const FORKS = ["homestead", "eip150", "eip155", "eip158", "byzantium", "constantinople", "petersburg", "istanbul", "berlin", "london"];
const NODE_BALANCE = "1000000000000000000000000000";
const BFT_MIX_HASH = "0x63746963616c2062797a616e74696e65206661756c7420746f6c6572616e6365";

function readOption(name) {
  const position = process.argv.indexOf("--" + name);
  return position < 0 ? "" : process.argv[position + 1];
}

// Keccak-256 of fewer than 136 bytes. Node.js has only SHA-3, whose padding differs (FIPS 202, section 3).
function keccak(data) {
  const rotate = (lane, bits) => BigInt.asUintN(64, (lane << BigInt(bits)) | (lane >> BigInt(64 - bits)));
  const state = Buffer.alloc(200);
  data.copy(state);
  state[data.length] ^= 0x01;
  state[135] ^= 0x80;
  let lanes = Array.from({ length: 25 }, (_, index) => state.readBigUInt64LE(8 * index));
  for (let round = 0, register = 1; round < 24; round++) {
    const parity = [0, 1, 2, 3, 4].map((x) => lanes[x] ^ lanes[x + 5] ^ lanes[x + 10] ^ lanes[x + 15] ^ lanes[x + 20]);
    const mixed = lanes.map((lane, index) => lane ^ parity[(index + 4) % 5] ^ rotate(parity[(index + 1) % 5], 1));
    const moved = [mixed[0]];
    for (let step = 0, x = 1, y = 0; step < 24; step++) {
      const lane = mixed[x + 5 * y];
      [x, y] = [y, (2 * x + 3 * y) % 5];
      moved[x + 5 * y] = rotate(lane, (((step + 1) * (step + 2)) / 2) % 64);
    }
    const neighbour = (index, distance) => moved[index - (index % 5) + ((index + distance) % 5)];
    lanes = mixed.map((_, index) => moved[index] ^ (~neighbour(index, 1) & neighbour(index, 2)));
    for (let bit = 0; bit < 7; bit++) {
      register = ((register << 1) ^ ((register >> 7) * 0x71)) % 256;
      lanes[0] ^= BigInt((register >> 1) & 1) << BigInt((1 << bit) - 1);
    }
  }
  lanes.forEach((lane, index) => state.writeBigUInt64LE(lane, 8 * index));
  return state.subarray(0, 32);
}

function createKey() {
  const secret = crypto.randomBytes(32);
  const pair = crypto.createECDH("secp256k1");
  pair.setPrivateKey(secret);
  const publicKey = pair.getPublicKey().subarray(1);
  return { secret, publicKey, address: keccak(publicKey).subarray(12) };
}

// Web3 Secret Storage, version 3
function encryptKey(key, password) {
  const [salt, iv] = [crypto.randomBytes(32), crypto.randomBytes(16)];
  const kdfparams = { dklen: 32, n: 2 ** 16, r: 8, p: 1, salt: salt.toString("hex") };
  const derived = crypto.scryptSync(password, salt, 32, { N: kdfparams.n, r: kdfparams.r, p: kdfparams.p, maxmem: 2 ** 27 });
  const ciphertext = crypto.createCipheriv("aes-128-ctr", derived.subarray(0, 16), iv).update(key.secret);
  const mac = keccak(Buffer.concat([derived.subarray(16), ciphertext])).toString("hex");
  const cipher = { cipher: "aes-128-ctr", cipherparams: { iv: iv.toString("hex") }, ciphertext: ciphertext.toString("hex") };
  return { version: 3, id: crypto.randomUUID(), address: key.address.toString("hex"), crypto: { ...cipher, kdf: "scrypt", kdfparams, mac } };
}

function writeFiles(folder, texts) {
  fs.mkdirSync(folder);
  Object.entries(texts).forEach(([name, text]) => fs.writeFileSync(path.join(folder, name), text, { mode: 0o600 }));
}

function createNode(folder) {
  const [node, account, accountPassword] = [createKey(), createKey(), readOption("accountPassword")];
  const accountAddress = "0x" + account.address.toString("hex");
  writeFiles(folder, {
    nodekey: node.secret.toString("hex"),
    "nodekey.pub": node.publicKey.toString("hex"),
    address: node.address.toString("hex"),
    accountAddress,
    accountPassword,
    accountPrivateKey: "0x" + account.secret.toString("hex"),
    accountKeystore: JSON.stringify(encryptKey(account, accountPassword)),
  });
  return { address: node.address, accountAddress };
}

// RLP, for items of less than 65536 bytes that are not a single small byte
function encode(item) {
  const [offset, content] = Array.isArray(item) ? [0xc0, Buffer.concat(item.map(encode))] : [0x80, item];
  const length = content.length < 256 ? [content.length] : [content.length >> 8, content.length & 255];
  return Buffer.concat([Buffer.from(content.length < 56 ? [offset + content.length] : [offset + 55 + length.length, ...length]), content]);
}

// The first validators. QBFT and IBFT 2.0 add an empty vote, round 0 and no seals, each in its own form.
function encodeExtraData(consensus, addresses) {
  if (consensus === "clique") {
    return Buffer.concat([Buffer.alloc(32), ...addresses, Buffer.alloc(65)]);
  }
  const voteAndRound = consensus === "qbft" ? [[], Buffer.alloc(0)] : [Buffer.alloc(0), Buffer.alloc(4)];
  return encode([Buffer.alloc(32), addresses, ...voteAndRound, []]);
}

function buildGenesis(validators) {
  const consensus = readOption("consensus");
  const readNumber = (name) => Number(readOption(name));
  return {
    config: {
      chainId: readNumber("chainID"),
      ...Object.fromEntries(FORKS.map((fork) => [fork + "Block", 0])),
      zeroBaseFee: true,
      [consensus]: {
        blockperiodseconds: readNumber("blockperiod"),
        epochlength: readNumber("epochLength"),
        requesttimeoutseconds: readNumber("requestTimeout"),
      },
    },
    nonce: "0x0",
    timestamp: "0x58ee40ba",
    extraData: "0x" + encodeExtraData(consensus, validators.map((validator) => validator.address)).toString("hex"),
    gasLimit: readOption("gasLimit"),
    difficulty: readOption("difficulty"),
    coinbase: readOption("coinbase"),
    mixHash: BFT_MIX_HASH,
    alloc: Object.fromEntries(validators.map((validator) => [validator.accountAddress, { balance: NODE_BALANCE }])),
  };
}

const output = fs.mkdtempSync(path.join(readOption("outputPath"), "keys-"));
const createNodes = (role) => Array.from({ length: Number(readOption(role + "s")) }, (_, index) => createNode(path.join(output, role + index)));
const validators = createNodes("validator");
createNodes("member");
if (validators.length > 0) {
  writeFiles(path.join(output, "besu"), { "genesis.json": JSON.stringify(buildGenesis(validators), null, 2) });
}
console.log(output);
