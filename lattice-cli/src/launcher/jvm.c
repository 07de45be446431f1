#include "jvm.h"

#include "glibc.h"

#include <dlfcn.h>
#include <jni.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

USE_OLDEST(dlerror);
USE_OLDEST(dlopen);
USE_OLDEST(dlsym);
USE_OLDEST(pthread_attr_setstacksize);
USE_OLDEST(pthread_create);
USE_OLDEST(pthread_join);

enum { MAIN_STACK_BYTES = 8 << 20 };

typedef jint create_vm(JavaVM **, void **, void *);

// What the Java main thread receives and returns.
struct launch {
    create_vm *create;
    struct words options;
    struct words arguments;
    int status;
};

// Returns NULL with a pending exception if it fails. NewStringUTF would not do, because it takes
// Java's own variant of UTF-8 and does not check it.
static jobjectArray to_strings(JNIEnv *env, struct words words) {
    jclass string = (*env)->FindClass(env, "java/lang/String");
    jmethodID decode = (*env)->GetMethodID(env, string, "<init>", "([BLjava/lang/String;)V");
    jstring charset = (*env)->NewStringUTF(env, "UTF-8");
    jobjectArray strings = (*env)->NewObjectArray(env, (jsize)words.count, string, NULL);
    for (size_t i = 0; strings != NULL && i < words.count; i++) {
        jsize length = (jsize)strlen(words.items[i]);
        jbyteArray bytes = (*env)->NewByteArray(env, length);
        if (bytes == NULL) {
            return NULL;
        }
        (*env)->SetByteArrayRegion(env, bytes, 0, length, (const jbyte *)words.items[i]);
        jobject decoded = (*env)->NewObject(env, string, decode, bytes, charset);
        if (decoded == NULL) {
            return NULL;
        }
        (*env)->SetObjectArrayElement(env, strings, (jsize)i, decoded);
        (*env)->DeleteLocalRef(env, decoded);
        (*env)->DeleteLocalRef(env, bytes);
    }
    return strings;
}

// Leaves an exception pending if it fails.
static void call_main(JNIEnv *env, struct words arguments) {
    jclass class = (*env)->FindClass(env, "io/lattice/server/cli/Main");
    jmethodID method =
        class == NULL ? NULL
                      : (*env)->GetStaticMethodID(env, class, "main", "([Ljava/lang/String;)V");
    jobjectArray strings = method == NULL ? NULL : to_strings(env, arguments);
    if (strings != NULL) {
        (*env)->CallStaticVoidMethod(env, class, method, strings);
    }
}

static void *run_main_thread(void *data) {
    struct launch *launch = data;
    JavaVMOption *options = calloc(launch->options.count, sizeof *options);
    if (options == NULL) {
        fail("out of memory");
    }
    for (size_t i = 0; i < launch->options.count; i++) {
        options[i].optionString = format("%s", launch->options.items[i]);
    }
    JavaVMInitArgs settings = {JNI_VERSION_21, (jint)launch->options.count, options, JNI_FALSE};
    JavaVM *vm;
    JNIEnv *env;
    if (launch->create(&vm, (void **)&env, &settings) != JNI_OK) {
        fail("the Java runtime cannot start. Check the options in LATTICE_JAVA_OPTS and "
             "config/jvm.options.");
    }
    call_main(env, launch->arguments);
    launch->status = (*env)->ExceptionCheck(env) ? EXIT_FAILURE : EXIT_SUCCESS;
    // Detaching reports a pending exception as uncaught.
    (*vm)->DetachCurrentThread(vm);
    (*vm)->DestroyJavaVM(vm);
    return NULL;
}

int run_java(const char *java_home, struct words options, struct words arguments) {
    void *library = dlopen(format("%s/lib/server/libjvm.so", java_home), RTLD_NOW | RTLD_GLOBAL);
    void *create = library == NULL ? NULL : dlsym(library, "JNI_CreateJavaVM");
    if (create == NULL) {
        fail("cannot load the Java runtime: %s. Install the release for this machine again.",
             dlerror());
    }
    // jcmd and crash reports show the first. The second tells the JVM that it does not run on the
    // process's first thread, whose stack it cannot guard reliably.
    append(&options, "-Dsun.java.command=io.lattice.server.cli.Main");
    append(&options, "-Dsun.java.launcher=SUN_STANDARD");

    struct launch launch = {(create_vm *)create, options, arguments, EXIT_FAILURE};
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, MAIN_STACK_BYTES);
    pthread_t thread;
    int error = pthread_create(&thread, &attributes, run_main_thread, &launch);
    if (error != 0) {
        fail("cannot start a thread: %s. Check the limits on processes and memory.",
             strerror(error));
    }
    pthread_join(thread, NULL);
    return launch.status;
}
