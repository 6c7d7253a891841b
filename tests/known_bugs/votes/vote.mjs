// The bytes of a precommit, as Protocol Buffers in the style of CometBFT's canonical vote.
const CHAIN_ID = "test-chain";

const sized = (tag, data) => Buffer.concat([Buffer.from([tag, data.length]), data]);

export function voteBytes(height, blockHex) {
  const heightField = Buffer.alloc(9, 0x11);
  heightField.writeBigInt64LE(BigInt(height), 1);
  const vote = Buffer.concat([Buffer.from([0x08, 0x02]), heightField,
                              sized(0x22, sized(0x0a, Buffer.from(blockHex, "hex"))),
                              sized(0x32, Buffer.from(CHAIN_ID))]);
  return Buffer.concat([Buffer.from([vote.length]), vote]);
}
