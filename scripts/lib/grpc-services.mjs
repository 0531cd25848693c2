import { createRequire } from "node:module";

/**
 * The source of an expression that stands for @grpc/proto-loader's `loadSync` of `protoFile`: a function from the
 * options to the definitions of the services. The codecs are those that protobufjs would generate at each start.
 */
export function compileServices(protoFile) {
  const require = createRequire(createRequire(protoFile).resolve("@grpc/proto-loader"));
  const protobuf = require("protobufjs");
  const root = require("./util.js").loadProtosWithOptionsSync(protoFile, { keepCase: true });
  const json = JSON.stringify;
  // A client only writes requests and only reads responses.
  const [written, read] = [new Set(), new Set()];
  const nameOf = (type) => type.fullName.replaceAll(".", "$");
  const use = (type, used) => {
    if (type === null) return "null";
    if (!used.has(type)) {
      used.add(type);
      for (const field of type.fieldsArray ?? []) use(field.resolvedType, used);
    }
    return `${nameOf(type)}()`;
  };
  const methodOf = (method) => `${method.name}: {
    path: ${json(`/${method.parent.fullName.slice(1)}/${method.name}`)},
    originalName: ${json(require("lodash.camelcase")(method.name))},
    requestStream: ${method.requestStream === true},
    responseStream: ${method.responseStream === true},
    requestSerialize: (request) => serialize(${use(method.resolvedRequestType, written)}, request),
    responseDeserialize: (bytes) => deserialize(${use(method.resolvedResponseType, read)}, bytes),
  }`;
  const services = root.nestedArray
    .flatMap((namespace) => namespace.nestedArray ?? [])
    .filter((each) => each instanceof protobuf.Service)
    .map(
      (each) => `${json(each.fullName.slice(1))}: { ${each.methodsArray.map(methodOf).join()} }`,
    );
  const membersOf = (type) => {
    if (type instanceof protobuf.Enum) return `self.values = ${json(type.valuesById)};`;
    const { encoder, decoder, converter, Type } = protobuf;
    const used = written.has(type) ? written : read;
    const writer = `self.encode = ${encoder(type)}; self.fromObject = ${converter.fromObject(type)};`;
    const reader = `self.decode = ${decoder(type)}; self.toObject = ${converter.toObject(type)};`;
    return `const types = [${type.fieldsArray.map((field) => use(field.resolvedType, used)).join()}];
      self.ctor = ${Type.generateConstructor(type)};
      ${written.has(type) ? writer : ""}
      ${read.has(type) ? reader : ""}`;
  };
  const definitions = [...new Set([...written, ...read])].map(
    (type) => `const ${nameOf(type)} = once((self) => { ${membersOf(type)} });`,
  );
  return `((options) => {
    const { Reader, Writer, util } = require(${json(require.resolve("protobufjs/minimal"))});
    const serialize = (type, request) => type.encode(type.fromObject(request)).finish();
    const deserialize = (type, bytes) => type.toObject(type.decode(bytes), options);
    // A type exists before it is filled, because a transaction can hold a transaction.
    const once = (fill, self) => () => {
      if (self === undefined) fill((self = {}));
      return self;
    };
    ${definitions.join("\n")}
    return { ${services.join()} };
  })`;
}
