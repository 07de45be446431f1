package io.lattice.gateway.kv;

import io.lattice.statemachine.query.AnswerPart;
import java.io.IOException;

/// Writes a large response part by part in one encoding, either protobuf or JSON. The output is
/// byte for byte the same as if the response were written in one piece.
interface PartWriter {
    void write(AnswerPart part) throws IOException;
}
